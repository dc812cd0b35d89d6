/** Builds URLs relative to this script, which is in `page/`, because a proxy may mount the node under any path. */
const root = new URL('../', import.meta.url)

/** `route` is a path on the node, such as `/changes?limit=5`. */
export function addressOf(route: string): string {
  return new URL(`.${route}`, root).href
}
