/**
 * The remaining step budget. Each schema applied, and each member, item or choice examined, costs one. Below 0,
 * validation was abandoned and its result is meaningless.
 */
export interface Work {
  left: number
}
