/** Returns undefined if the text is not JSON. The parser's message is dropped, because it can quote a secret. */
export function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
