/** Tells the random texts that only name something, such as a commit or a document, from those that give access. */
import { hintsAtAccess } from '../../../base/secret-names.js'

/** The lengths of a change's id or an MD5, of a commit's hash, and of a SHA-256. */
const hash = /(?<![A-Za-z\d])(?:[\da-f]{64}|[\da-f]{40}|[\da-f]{32})(?![A-Za-z\d])/g
const address = /https?:\/\/[^\s"'<>]+/g

/** Keys are often 32 or 64 hex digits too, so those count as hashes only after such a word. */
const hashed =
  /sha|md5|hash|digest|sum\b|commit|git|rev|build|release|version|artifact|image|tag|deploy|change/i
const documented =
  /ticket|issue|doc|wiki|runbook|link|page|help|form|notion|dashboard|calendar|commit|pull|blob|tree|gist/i

/** The digest or the tag of an image, whatever its service is called. */
const inImage = /sha256[:-]$|\/[\w.-]+:([\w.]+-)?$/

/** It is no longer random, and still counts as a secret under a secret's name. */
const standIn = 'a0a0a0a0'

/** Only this much of its line says what a hash is, so that a scan takes linear time. */
const contextLength = 60

/** Replaces the identifiers in the value of a setting with this name. */
export function withoutIdentifiers(name: string, text: string): string {
  const contextOf = (whole: string, at: number): string => {
    const before = whole.slice(Math.max(0, at - contextLength), at)
    return `${name.slice(-contextLength)} ${before.slice(before.lastIndexOf('\n') + 1)}`
  }
  return text
    .replace(address, (url, at: number, whole: string) => {
      const context = contextOf(whole, at)
      const isDocument = documented.test(`${context} ${url.slice(0, contextLength * 2)}`)
      return isDocument && !hintsAtAccess(context) ? withoutDocumentId(url) : url
    })
    .replace(hash, (found, at: number, whole: string) => {
      const context = contextOf(whole, at)
      if (inImage.test(context)) return standIn
      return (found.length === 40 || hashed.test(context)) && !hintsAtAccess(context)
        ? standIn
        : found
    })
}

/** The user and the parameters stay, because they can give access to the document. */
function withoutDocumentId(url: string): string {
  const [, host = '', path = '', query = ''] = /^(\w+:\/\/[^/?#]*)([^?#]*)([^#]*)/.exec(url) ?? []
  if (/hook/i.test(host + path)) return url
  const granting = query
    .split(/[?&]/)
    .filter((one) => /^[^=]*(sig|code)/i.test(one) || hintsAtAccess(one.replace(/=.*/, '')))
  return `${host}/?${granting.join('&')}`
}
