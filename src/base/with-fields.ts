/**
 * Returns `{ ...object, ...fields }`. Use it for the items of a long list: in Node 20, a spread that is followed by a new
 * field gives each copy a hidden class of its own, and reading such objects takes about 25 times as long.
 */
export function withFields<T extends object, const Fields extends object>(
  object: T,
  fields: Fields,
): Omit<T, keyof Fields> & Fields {
  return Object.assign({}, object, fields)
}
