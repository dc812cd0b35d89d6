/** Tells approvers of other versions of what a change deploys. The texts are not escaped. */
import { shortId } from '../../../base/short-id.js'
import { shortCommit, type Build } from '../index.js'

export function newerVersionText(changeId: string): string {
  return `Change ${shortId(changeId)} is a newer version of it.`
}

export function unorderedText(changeId: string, build: Build): string {
  return `Change ${shortId(changeId)} also waits for this target, with ${buildText(build)}. Nothing shows which of the two is newer. If both are approved, the older one may be deployed last.`
}

export function mayGoBackText(changeId: string, build: Build): string {
  return `This may go back to an older version. Change ${shortId(changeId)} has approved ${buildText(build)} for this target, and nothing shows that this one is newer.`
}

function buildText({ name = 'a release', commit }: Build): string {
  return commit === undefined ? name : `${name} from commit ${shortCommit(commit)}`
}
