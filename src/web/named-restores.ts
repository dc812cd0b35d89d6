/** The restores that this browser believes. Its user enters them: a node that named them could name any. */
const storageKey = 'countersign.restores'

/** Also kept here, for a browser that stores nothing. */
let entered: string | null = null

export function namedRestores(): readonly string[] {
  return (entered ?? stored()).match(/(drill:)?\b[0-9a-f]{64}\b/g) ?? []
}

export function nameRestores(text: string): void {
  entered = text
  try {
    localStorage.setItem(storageKey, text)
  } catch {
    // The names then last until the page is closed.
  }
}

function stored(): string {
  try {
    return localStorage.getItem(storageKey) ?? ''
  } catch {
    return ''
  }
}
