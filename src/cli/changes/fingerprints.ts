/** The `--fingerprint` option, which ties a signature to content that was reviewed elsewhere. */
import type { Option } from 'commander'
import type { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { openRevision } from '../../client/api/index.js'
import { compareRevisions, differenceText } from '../../domain/review/index.js'
import { shortCode } from '../../core/signing/index.js'
import { fingerprintOption, gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import type { OpenChange } from '../../client/changes/index.js'

export function codeOption(): Option {
  const what = 'sign only if the change has this fingerprint; repeatable'
  return fingerprintOption(what).argParser(gather)
}

/** Checks that every change matches one of `codes`. A code is a short code or a full digest. */
export function checkCodes(
  found: readonly OpenChange[],
  codes: readonly string[],
  next?: string,
): void {
  if (codes.length === 0) return
  for (const each of found) {
    if (!codes.some((code) => isCodeOf(code, each.opened.contentDigest)))
      throw mismatch(each, codes, next)
  }
}

function mismatch(found: OpenChange, codes: readonly string[], next?: string): CountersignError {
  const { change, opened } = found
  const id = shortId(change.changeId)
  const actual = shortCode(opened.contentDigest)
  const read = change.revisions.find(({ contentDigest }) =>
    codes.some((code) => isCodeOf(code, contentDigest)),
  )
  const since = read === undefined ? '' : ` ${sinceText(found, read.revision)}`
  return failure(
    'CONTENT_MISMATCH',
    `The fingerprint of change ${id} is ${actual}, not ${codes.map(escapeLine).join(' or ')}.${since}`,
    next ??
      `Nothing was signed. Read it again: countersign show ${id}. Then sign with --fingerprint ${actual}`,
    { changeId: change.changeId },
  )
}

function sinceText({ change, opened }: OpenChange, revision: number): string {
  const read = openRevision(change, { clusterId: opened.body.clusterId, revision })
  const difference = differenceText(compareRevisions(read, opened, timeText))
  return `${opened.body.person} changed it since: ${difference}.`
}

export function isCodeOf(code: string, digest: string): boolean {
  return code.toLowerCase() === digest || normal(code) === normal(shortCode(digest))
}

/** Normalizes Crockford base32: case and hyphens are ignored, O is 0, and I and L are 1. */
function normal(code: string): string {
  return code.toUpperCase().replace(/-/g, '').replace(/O/g, '0').replace(/[IL]/g, '1')
}
