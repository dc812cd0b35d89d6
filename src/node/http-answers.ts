/** Returns null if the body exceeds `bytesMax`. */
export async function readBounded(response: Response, bytesMax: number): Promise<string | null> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    length += part.length
    if (length > bytesMax) return null
    parts.push(part)
  }
  return Buffer.concat(parts).toString()
}
