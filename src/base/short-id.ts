/** The first eight digits of an id or a digest, as people read and type it. */
export function shortId(id: string): string {
  return id.slice(0, 8)
}
