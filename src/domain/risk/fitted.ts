/** With this length, 100 findings fit into one signed report, however their characters are encoded. */
const usualLengthMax = 600

/** Makes a text fit for a signed report, which is refused if it is too large or has half of a surrogate pair. */
export function fitted(text: string, lengthMax = usualLengthMax): string {
  const short = text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
  return short.replace(/\p{Surrogate}/gu, '\ufffd')
}
