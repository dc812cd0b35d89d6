import { Option, type Command } from 'commander'
import { predates, isAbortOnly } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { checkCodes, codeOption } from './fingerprints.js'
import {
  adoptionIfKnown,
  composeChange,
  findChangeId,
  ordinaryInstead,
  ordinaryInsteadText,
  previewMessage,
  requestOfUndoing,
  readChange,
  stagesAgainText,
  type ComposedChange,
} from '../../client/changes/index.js'
import type { OpenSession } from '../command-module.js'
import { decide, type DecideOptions } from './decide.js'
import { nextStepTexts } from '../../domain/rollouts/words/index.js'
import { afterFirstVerdict } from './first-verdict.js'
import { proposeChange } from './propose-change.js'
import { recoveryWaitOption, thenWait, type Awaited } from './wait.js'
import { shortId } from '../../base/short-id.js'
import { readLevel, requestOfInverse } from '../../client/api/index.js'
import { adoptionLine } from '../present/adoption.js'
import type { Session } from '../session.js'
import { notSecretTextOption, ticketOption, type TextOptions } from '../shared-options.js'
import { usage } from '../../base/failures.js'

type Options = DecideOptions & TextOptions & { readonly propose?: true; readonly undo?: true }

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .option('--comment <text>', 'the reason, stored with the rollback')
    .addOption(new Option('--reason <text>', 'the same as --comment').conflicts('comment'))
    .addOption(codeOption())
    .option('--propose', 'propose the rollback as a new change that needs approvals')
    .option('--undo', 'the rollback did harm: propose the values that it took away')
    .option('--title <text>', 'with --propose or --undo: the title of the new change')
    .option(ticketOption[0], 'with --propose or --undo: the https link of its ticket')
    .option(...notSecretTextOption)
    .option(...recoveryWaitOption)
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      await thenWait(open(), options, (session) =>
        ((options.propose ?? options.undo) ? proposeInverse : rollBack)(session, text, options),
      )
    })
}

async function rollBack(
  session: Session,
  text: string,
  options: Options,
): Promise<readonly Awaited[]> {
  if (options.ticket !== undefined) {
    throw usage(
      '--ticket needs --propose.',
      'This rollback needs no ticket. Put the link into --comment.',
    )
  }
  const awaited = await decide(session, 'rollback', [text], options)
  const { output, environment } = session
  const [only] = awaited
  if (only === undefined || options.wait !== undefined || output.json) return awaited
  // The nodes may be slow during an incident, and only this answer says whether the rollback harms a replica.
  const known = await adoptionIfKnown(await session.client(), only.changeId, { mayWait: true })
  if (known?.of !== 'rollback' || known.units === 0) return awaited
  const adoption = await afterFirstVerdict(session, known)
  const wait = `countersign incident show ${shortId(only.changeId)} --wait 2m${session.dirOption}`
  output.note(
    `Replicas: ${adoptionLine(adoption, { style: output.remarkStyle, nowMs: environment.wallMs() })}`,
    nextStepTexts(adoption),
    adoption.isComplete ? [] : [`To wait until the rollback is finished: ${wait}`],
  )
  return awaited
}

async function proposeInverse(
  session: Session,
  text: string,
  { comment, reason = comment, title, ticket, code = [], undo }: Options,
): Promise<readonly Awaited[]> {
  const author = await session.author()
  const client = await session.client()
  const changeId = await findChangeId(client, text)
  // The change is composed again after the prompt, and a hardware key should not need another touch for that.
  let asked: Promise<Refusal | undefined> | undefined
  return proposeChange(session, async () => {
    const found = await readChange(session, client, changeId, { showsDiff: false })
    checkCodes([found], code)
    const { change, opened } = found
    const isFirst = asked === undefined
    const request = {
      ...(await (undo ? requestOfUndoing(client, found) : requestOfInverse(client, change))),
      ...definedFields({ title, ticket, reason }),
    }
    if (request.isPlanCopied === true) {
      if (isFirst) session.output.note(stagesAgainText)
      asked = Promise.resolve(undefined)
      return composeChange(client, request, author)
    }
    if (isFirst && !undo && isAbortOnly(opened.body) && change.rollout?.state === 'everywhere') {
      session.output.warn('This change gave up its rollback. Check that the old values still work.')
    }
    const composed = await composeChange(client, request, author)
    const refusal = await (asked ??= previewRefusal(session, composed, change))
    const ordinary = refusal && ordinaryInstead(request, refusal)
    if (ordinary === undefined) {
      return { ...composed, reviewed: { ...composed.reviewed, targetTitle: opened.body.title } }
    }
    if (isFirst) session.output.warn(ordinaryInsteadText)
    return composeChange(client, ordinary, author)
  })
}

/** Only the nodes know whether the values may go back at once. A hardware key is asked only where that is in doubt. */
async function previewRefusal(
  session: Session,
  { message }: ComposedChange,
  { kind }: ChangeView,
): Promise<Refusal | undefined> {
  const client = await session.client()
  const { signer } = await session.signer()
  if (signer.description !== undefined) {
    if (kind === 'config' && !predates(await readLevel(client), 'lateRollbacks')) return undefined
    session.output.note('Touch your key to have the rollback checked. Nothing is proposed yet.')
  }
  const preview = await previewMessage(client, message, signer).catch(() => undefined)
  return preview?.result.kind === 'refused' ? preview.result.refusal : undefined
}

const remarks = `
Approving a change also approves its rollback, if the policy has one. During the
bake time, the people that the policy names can restore the previous values at
once. Later, or if the policy has no rollback, use --propose.`
