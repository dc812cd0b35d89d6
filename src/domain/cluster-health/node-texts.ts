/** The words about nodes that the page and the terminal share. */

/** The two steps of a campaign differ only for Raft. JSON output keeps them apart. */
export function roleWord(role: string): string {
  return role === 'preCandidate' || role === 'candidate' ? 'electing' : role
}

/** Nodes exchange a message every second, and two missed ones are no cause for alarm. */
export const silentAfterMs = 3000

/** A new leader counts from 0 until a node has answered it, so it does not know how far a node is that never has. */
export function isProgressKnown(matchIndex: number, isConnected: boolean): boolean {
  return isConnected || matchIndex > 0
}
