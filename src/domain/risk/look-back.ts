import { shortId } from '../../base/short-id.js'
import type { PastChange } from './subject.js'

/** Advises where to read about a failed change. One that a later change has reverted has no incident. */
export function lookBack(
  { changeId, outcome }: Pick<PastChange, 'changeId' | 'outcome'>,
  path: string,
): string {
  const command = outcome === 'blamed' ? `incident show ${shortId(changeId)}` : `history ${path}`
  return `Check what went wrong then: \`countersign ${command}\`.`
}
