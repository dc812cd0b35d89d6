/**
 * Where the node is, seen from the browser. A reverse proxy may serve it under any path, so no address starts
 * at the root of the host. Every script of the page lies in `page/`, for the window and for workers.
 */
const root = new URL('../', import.meta.url)

/** `route`: as the node knows it, such as `/changes?limit=5`. */
export function addressOf(route: string): string {
  return new URL(`.${route}`, root).href
}
