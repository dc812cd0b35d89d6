/**
 * Marks that our tools leave in a signed title, reason, comment or report, and read again later. A signed message has no
 * field for them, and the log holds those of every release. So they are formats: never reword one.
 */

export const partMark = (number: number, count: number): string => ` (${number} of ${count})`

/** Reads a title that ends in a `partMark`. */
export function readPartTitle(
  title: string,
): { readonly whole: string; readonly number: number; readonly count: number } | undefined {
  const [, whole, number, count] = /^(.*) \((\d{1,3}) of (\d{1,3})\)$/.exec(title) ?? []
  return whole === undefined ? undefined : { whole, number: Number(number), count: Number(count) }
}

/** Cuts a title at a `partMark` that is followed by what this part does. */
export const titleOfAllParts = (title: string): string => title.replace(/ \(\d+ of \d+\): .*/, '')

export const promotionLink = (changeId: string): string => `Promotes change ${changeId}`

export function promotedIn(reason: string): readonly string[] {
  return reason.match(/(?<=^Promotes change )[0-9a-f]{32}/gm) ?? []
}

/** The comment of a withdrawal by the gate, from which the older job learns what happened. */
export const replacedComment = (newer: string): string => `Replaced by change ${newer}.`

export function replacementIn(comment: string): string | undefined {
  return /^Replaced by change ([0-9a-f]{32})\.$/.exec(comment)?.[1]
}

/** Prefix of the reason of a change that the gate proposes after an objection. */
export const askedAgain = 'Asked again.'

/** Prefix of the reason of a change that the gate proposes for something that is approved already. */
export const askedToRenew = 'Renews an approval.'

export function gateRequestIn(reason: string): 'again' | 'renewal' | undefined {
  if (reason.startsWith(askedAgain)) return 'again'
  return reason.startsWith(askedToRenew) ? 'renewal' : undefined
}

/** The line of a deployment's reason that names ancestors of its commit, for jobs whose clones lack that commit. */
export const ancestorsMark = (commits: readonly string[]): string =>
  `Built on commits ${[...new Set(commits.map((commit) => commit.slice(0, 8)))].join(' ')}`

export function ancestorsIn(reason: string): readonly string[] {
  const lines = reason.match(/(?<=^Built on commits )[0-9a-f ]+$/gm)
  return lines?.at(-1)?.split(' ') ?? []
}

export const importTitle = (place: string): string => `Import ${place}`

/** Returns the file or folder that the default title of an import names. */
export const importedPlaceIn = (title: string): string | undefined =>
  /^Import (\S+)/.exec(title)?.[1]

export const pullRequestMark = (number: number, author: string, url: string): string =>
  `Pull request ${number} by ${author}: ${url}`

export function pullNumberIn(reason: string): number | undefined {
  const digits = /^Pull request (\d{1,15}) by /m.exec(reason)?.[1]
  return digits === undefined ? undefined : Number(digits)
}

/** There can be two repositories, because a job may know its forge under another address than people do. */
export function pullRequestIn(
  reason: string,
): { readonly number: number; readonly repositories: readonly string[] } | undefined {
  const [, digits, page] =
    /^Pull request (\d{1,15}) by .*: (\S+?)(?:\/-)?\/\w+\/\d+$/m.exec(reason) ?? []
  if (digits === undefined || page === undefined) return undefined
  const ofJob = /^Imported from commit \w+ of (\S+)$/m.exec(reason)?.[1] ?? page
  return { number: Number(digits), repositories: [...new Set([page, ofJob])] }
}

/** In the finding `values.failed-before`, this follows the value. */
export const setBeforeMark = ' was already set by change '

export function withoutFailedValue(message: string): string {
  const at = message.lastIndexOf(setBeforeMark)
  return at < 0 ? message : `the value${message.slice(at)}`
}

/** The last line of the reason of a change that adds somebody who has logged in. */
export const withIdToken = (reason: string, idToken: string): string =>
  `${reason}\n\nID token: ${idToken}`

export function splitIdToken(reason: string): {
  readonly reason: string
  readonly idToken?: string
} {
  const found = /\n\nID token: ([\w-]+\.[\w-]+\.[\w-]+)$/.exec(reason)
  if (found?.[1] === undefined) return { reason }
  return { reason: reason.slice(0, found.index), idToken: found[1] }
}
