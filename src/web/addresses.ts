/**
 * Builds URLs of the node that serves the page. A reverse proxy may mount it under any path, so URLs are relative to
 * this script, which is in `page/` like all scripts of the window and its workers.
 */
const root = new URL('../', import.meta.url)

/** `route` is a path on the node, such as `/changes?limit=5`. */
export function addressOf(route: string): string {
  return new URL(`.${route}`, root).href
}
