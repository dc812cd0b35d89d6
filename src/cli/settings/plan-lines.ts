/** Words the plan of an import for the terminal. */
import { shortId } from '../../base/short-id.js'
import { shortened } from '../present/content.js'
import { namesOf } from '../present/diff.js'
import { escapeLine } from '../terminal-text.js'
import type { EarlierChange, ImportPlan } from '../../client/import/index.js'

/** Returns the notes that are shown with the differences. */
export function planLines({
  overtaken,
  rivals,
  sealed,
  sealedWaiting,
  kept,
  remarks,
}: ImportPlan): readonly string[] {
  return [
    ...shortened(remarks),
    ...overtaken.map((each) => `${nameOf(each)} will be withdrawn: the files have changed since`),
    ...rivals.map(
      (each) =>
        `${nameOf(each)} is also open and sets other values at the same paths. Withdraw the one you do not want.`,
    ),
    ...(sealed.length === 0
      ? []
      : [
          `already sealed, so not compared with the files: ${namesOf(sealed)}`,
          '  to change a secret: countersign propose --seal <path> --for <service>',
        ]),
    ...(sealedWaiting.length === 0
      ? []
      : [
          `sealed and waiting for approval, so not compared with the files: ${namesOf(sealedWaiting)}`,
          '  if a secret has changed since, withdraw the change and import again',
        ]),
    ...(kept.length === 0
      ? []
      : [`not deleted, because they may be in files that were left out: ${namesOf(kept)}`]),
  ]
}

function nameOf({ change: { changeId, title } }: EarlierChange): string {
  return `change ${shortId(changeId)} "${escapeLine(title)}"`
}
