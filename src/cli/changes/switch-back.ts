/** Says how to undo a choice without a rollback, which would suspend its standing approval. */
import { coversOps, isStepOn, stepsFor } from '../../core/approval/index.js'
import { ignoreFailure } from '../../base/failures.js'
import { shellWord } from '../../base/shell-word.js'
import { shortId } from '../../base/short-id.js'
import {
  findFlagWord,
  isChoice,
  standingIfKnown,
  type ComposedChange,
  type OpenChange,
} from '../../client/changes/index.js'
import { setOption } from '../../domain/wording/index.js'
import { switchBackText } from '../../domain/changes/index.js'
import type { ShownDiff } from '../../domain/differences/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

const optionsLengthMax = 400

/** The earlier values are as the node has reported them, because their proof can take seconds. */
export async function switchBackLine(
  session: Session,
  { use, isRewrite, reviewed: { body, diff } }: ComposedChange,
): Promise<string | undefined> {
  // A use with an end is withdrawn instead, and one in stages blocks further uses while it rolls out.
  if (!isChoice(use) || isRewrite || (body.lasts ?? body.stages) !== undefined) return undefined
  return proposalLine(session, body.person, diff, 'before')
}

/** Returns the alternative to show before a person signs the rollback of a use. */
export async function insteadOfRollbackLines(
  session: Session,
  person: string,
  { change, rollbackWrites }: OpenChange,
): Promise<readonly string[]> {
  const { changeId, standing, wayBack: rollback, rollout, mayEnd = [] } = change
  if (standing === undefined || rollback?.suspends === undefined || rollbackWrites === undefined)
    return []
  if (rollout !== undefined && rollout.state !== 'everywhere') return []
  const line = mayEnd.includes(person)
    ? `To switch back: countersign withdraw ${shortId(changeId)}${session.dirOption}`
    : await proposalLine(session, person, rollbackWrites.items, 'after')
  return line === undefined ? [] : [switchBackText, line]
}

async function proposalLine(
  session: Session,
  person: string,
  diff: readonly ShownDiff[],
  side: 'before' | 'after',
): Promise<string | undefined> {
  const ops = diff.flatMap(({ path, [side]: content }) =>
    content?.kind === 'value' ? { action: 'put' as const, path, value: content.value } : [],
  )
  if (ops.length === 0 || ops.length < diff.length) return undefined
  const client = await session.client()
  const optionOf = async ({ path, value }: (typeof ops)[number]): Promise<string> => {
    const short = await findFlagWord(client, path, value).catch(ignoreFailure)
    return short ? `--set ${shellWord(short.path)}=${short.word}` : setOption(path, value)
  }
  const options = (await Promise.all(ops.map(optionOf))).join(' ')
  if (options.length > optionsLengthMax || escapeLine(options) !== options) {
    return 'To switch back, propose the earlier values. `countersign history` shows them.'
  }
  const list = await standingIfKnown(client, { deadlineMs: session.eachNodeMs })
  const isAllowed = list?.approvals.some(
    ({ state, people, document }) =>
      state === 'in-force' &&
      people.includes(person) &&
      (document.lasts ?? document.forms) === undefined &&
      (coversOps(document, ops) ||
        stepsFor(document, ops).some((steps) =>
          ops.every(({ value }) => isStepOn(steps, value, value)),
        )),
  )
  return isAllowed === true
    ? `To switch back: countersign propose ${options}${session.dirOption}`
    : `To switch back, with the usual approvals: countersign propose ${options} --title "Switch back"${session.dirOption}`
}
