/** Says why a change of a followed cluster is not proposed here, or what its proposal lacks. The texts are not escaped. */
import { checkAuthorByRules, effectiveRules, isOpen, type Path } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { distanceText } from '../../base/time-text.js'
import { firstFew } from '../../base/wording.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { plainWords } from '../../domain/wording/index.js'
import { composeAccepted, requestOfStep, type CourierAuthor } from './courier.js'
import { pathsNamedMax } from './dependencies.js'
import type { Followed, FederationRoute } from './followed.js'
import { isPending, type Surveyed } from './surveyed.js'

export interface FederationViewer {
  readonly nowMs: number
  readonly governance: Governance
  /** With the courier's key, the nodes are asked whether they would take a proposal. */
  readonly courier?: Omit<CourierAuthor, 'nowMs'> | undefined
}

const recentMax = 50

/** Leaves out the older changes that need nothing, among which those that wait would be lost. */
export function withoutOldHistory<One extends Surveyed>(all: readonly One[]): readonly One[] {
  return all.filter((one, at) => at >= all.length - recentMax || isPending(one))
}

const notRunning = 'Check that the courier runs'

/** Returns undefined if nothing is amiss: the change is in effect here, or its proposal only needs its approvals. */
export async function explainChange(
  route: FederationRoute,
  followed: Followed,
  surveyed: Surveyed,
  viewer: FederationViewer,
): Promise<string | undefined> {
  const { next, dueAt = 0, there, note } = surveyed
  if (next === 'none') return explainRest(surveyed)
  if (next === 'withdraw') {
    const why =
      there.state === 'ACTIVE' ? (note ?? 'what it depends on has ended') : 'rolled back there'
    return `${why}, so its proposal is due to be withdrawn. ${notRunning}`
  }
  if (dueAt > viewer.nowMs) return `it is due ${distanceText(dueAt, viewer.nowMs)}`
  try {
    return await rehearse(route, followed, surveyed, viewer)
  } catch (thrown) {
    const { message, code } = CountersignError.from(thrown)
    return `${plainWords(message)} (${code})`
  }
}

/** For a change about which the courier has nothing to do. */
export function explainRest({
  there,
  here,
  back,
  note,
  isReplaced,
  lacking,
}: Surveyed): string | undefined {
  if (there.state !== 'ACTIVE') {
    const isRefused = here.state === 'ACTIVE' && back.state !== undefined && !isOpen(back.state)
    return isRefused
      ? `rolled back there, and the rollback here is ${back.state}`
      : 'rolled back there'
  }
  if (here.state === undefined) {
    if (isReplaced !== true || lacking.length === 0) return note
    return `${note ?? ''}. Set the rest here by hand: ${firstFew(lacking, pathsNamedMax)}`
  }
  const { lackedSecrets = [], nextId } = here
  if (lackedSecrets.length > 0) {
    const options = lackedSecrets.map((path) => `--seal ${path}=FILE`).join(' ')
    return `it waits for your own secret: countersign revise ${shortId(nextId)} ${options}`
  }
  if (here.state === 'ACTIVE' || isOpen(here.state)) return note
  return `its proposal is ${here.state} here, so it is not proposed again`
}

/** Goes through the courier's step, and sends nothing but previews. */
async function rehearse(
  route: FederationRoute,
  followed: Followed,
  surveyed: Surveyed,
  { nowMs, governance, courier }: FederationViewer,
): Promise<string> {
  const request = await requestOfStep(route, followed, surveyed, nowMs)
  if (request === undefined) return 'it has nothing to write here'
  const due = `${surveyed.next === 'propose' ? 'it' : 'its rollback'} is due`
  if (courier !== undefined) {
    await composeAccepted(route, surveyed, request, courier)
    return `${due}, and the nodes would take it. ${notRunning}`
  }
  const paths = request.ops.map(({ path }) => path)
  if (!hasCourierFor(governance, paths))
    return `${due}, but the rules let no service propose it. Run \`countersign federation follow\``
  return `${due}, and its proof is valid. ${notRunning}. With its key, this command also asks the nodes`
}

function hasCourierFor({ governed, people }: Governance, paths: readonly Path[]): boolean {
  const rules = effectiveRules(governed, { kind: 'config', paths })
  return people
    .filter(({ kind, status }) => kind === 'service' && status === 'active')
    .some(
      (author) => checkAuthorByRules({ rules, paths, author, governed, isProven: true }) === null,
    )
}
