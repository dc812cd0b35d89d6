/**
 * Normalizes an option or a name that was pasted from a page or typed on another keyboard. Non-breaking spaces and
 * full-width signs (`：`, `，`, `％`) become the usual ones. Do not use it for values.
 */
export function normalizeSigns(text: string): string {
  return text.normalize('NFKC').replaceAll('、', ',').replace(/\s+/g, ' ').trim()
}

/** Splits a list like `a, b`. A trailing comma is allowed. */
export function splitList(text: string): readonly string[] {
  return normalizeSigns(text)
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
}
