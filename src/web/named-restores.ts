/** The restores that this browser trusts. The user enters them, because a node could name any restore. */
const storageKey = 'countersign.restores'

/** A copy in memory, for a browser without storage. */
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
