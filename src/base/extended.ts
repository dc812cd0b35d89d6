/**
 * Returns `{ ...base, ...more }`, for code that makes thousands of such objects. In Node 20, a literal that begins with
 * a spread and then adds a field gives each object a hidden class of its own, which slows all code that reads them.
 */
export function extended<Base extends object, More extends object>(
  base: Base,
  more: More,
): Omit<Base, keyof More> & More {
  return Object.assign({}, base, more)
}
