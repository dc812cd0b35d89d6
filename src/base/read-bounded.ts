/**
 * Collects a stream, such as standard input or the body of an HTTP answer. Returns null, and closes the stream, as soon
 * as it exceeds `bytesMax`. An answer without a body counts as empty.
 */
export async function readBounded(
  stream: AsyncIterable<Uint8Array> | null,
  bytesMax: number,
): Promise<Buffer | null> {
  const parts: Uint8Array[] = []
  let length = 0
  for await (const part of stream ?? []) {
    length += part.length
    if (length > bytesMax) return null
    parts.push(part)
  }
  return Buffer.concat(parts)
}
