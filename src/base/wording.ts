/** Counts, lists and long texts in sentences for people. The state machine's own texts must not use these. */

/** `1 path`, `3 paths`. */
export function counted(count: number, one: string, many = `${one}s`): string {
  return `${count} ${count === 1 ? one : many}`
}

/** `a, b and 3 more`. `show` is called only for the items that are named. */
export function firstFew<Item>(
  items: readonly Item[],
  namedMax: number,
  show: (item: Item) => string = String,
): string {
  const named = items
    .slice(0, namedMax)
    .map((item) => show(item))
    .join(', ')
  return items.length > namedMax ? `${named} and ${items.length - namedMax} more` : named
}

/** The result is at most `lengthMax` long with its `mark`. No surrogate pair is split. */
export function truncate(text: string, lengthMax: number, mark = '...'): string {
  if (text.length <= lengthMax) return text
  return text.slice(0, lengthMax - mark.length).replace(/[\ud800-\udbff]$/, '') + mark
}
