/**
 * The tools that sign, always as an AI agent. There is no tool to approve or reject: the nodes would refuse it, and a
 * model does not try a tool that is not offered.
 */
import {
  documentIn,
  openStates,
  parseDuration,
  type Person,
  type ProposeBody,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import {
  composeAction,
  nextRevisionOf,
  signAsync,
  type Composed,
  type CountersignClient,
  type ProposedOp,
} from '../../client/api/index.js'
import {
  sha256OfText,
  type Json,
  type JsonObject,
  type AsyncSigner,
} from '../../core/signing/index.js'
import {
  composeRoutine,
  isChoice,
  earlierTierOf,
  isDrillFolder,
  askPreview,
  prepareComment,
  previewMessage,
  readChange,
  refuseProductionChange,
  refuseUnchanged,
  refuseUntimely,
  tierIn,
  verifiedSheet,
  awaitTrials,
  type ChangeRequest,
  type ClusterAccess,
} from '../../client/changes/index.js'
import { badInput, usage, ignoring, withAdvice } from '../../base/failures.js'
import { needText, shownState, timingText } from '../../domain/changes/index.js'
import { forecastTexts, stageText } from '../../domain/rollouts/words/index.js'
import { timeText } from '../../base/time-text.js'
import { notSecretParameter, refuseSecretTexts, type FalseAlarms } from './false-alarms.js'
import { changeArgument } from './reading-tools.js'
import { defineTool, type ToolCaller, type Tool } from './tool.js'
import {
  changeOf,
  describedDiff,
  previewedRisk,
  approvalsJson,
  summaryOf,
  type SeenRevisions,
  type McpWording,
} from './views.js'
import { standingText, stepsTexts } from '../../domain/governance/index.js'

interface ChangeArguments extends FalseAlarms {
  readonly title: string
  readonly reason: string
  readonly ticket?: string
  readonly set?: JsonObject
  readonly delete?: readonly string[]
  readonly relies_on?: readonly string[]
  readonly revises?: string
  readonly lasts?: string
}

interface ProposalArguments extends ChangeArguments {
  readonly prompt: string
  readonly model?: string
}

const changeParameters = {
  title: { type: 'string', minLength: 1, description: 'One line for people: what changes.' },
  reason: {
    type: 'string',
    minLength: 1,
    description: 'Why the change is needed, for the approvers.',
  },
  ticket: {
    type: 'string',
    description:
      'The https link of the ticket for this change. A rule can require one. Never invent it.',
  },
  set: {
    type: 'object',
    // Some model providers require both keywords on an object with arbitrary keys.
    properties: {},
    additionalProperties: true,
    description: 'Values by path: {"/prod/payments/timeout_ms": 2500}. Any JSON is a value.',
  },
  delete: { type: 'array', items: { type: 'string' }, description: 'Paths to delete.' },
  relies_on: {
    type: 'array',
    items: { type: 'string' },
    description:
      'Paths that you read to decide on this. If one of them changes first, this change does not take effect.',
  },
  lasts: {
    type: 'string',
    description: 'Makes it temporary: after this time, such as "2h", the earlier values return.',
  },
  revises: {
    type: 'string',
    description: 'Id of an open change of yours that this replaces as a whole.',
  },
  ...notSecretParameter('Paths, or the words title and reason'),
}

export function proposingTools(
  access: ClusterAccess,
  client: CountersignClient,
  agent: Agent,
  shown: SeenRevisions,
  wording: McpWording,
): readonly Tool[] {
  const { person, signer, model } = agent
  const provenance = {
    prompt: {
      type: 'string',
      minLength: 1,
      description: 'What you were asked, word for word. Only its SHA-256 leaves this machine.',
    },
    ...(model === undefined && {
      model: { type: 'string', minLength: 1, description: 'Which model you are, with version.' },
    }),
  }

  return [
    defineTool<Record<string, never>>({
      name: 'who_am_i',
      title: 'Who am I',
      description:
        'Your id and sponsor, the paths you may propose on, your quota, the standing approvals that name you, your open changes, and those that wait for your answer.',
      takes: {},
      async run() {
        const { id, status, sponsor, scope, quota } = await readAgent(client, person)
        const waiting = await waitingChanges(client, person)
        const toAnswer = await unansweredChanges(client, person)
        const standingApprovals = await approvalsNaming(client, person)
        return {
          person: id,
          kind: 'agent',
          status,
          sponsor: sponsor ?? null,
          scope: scope ?? [],
          ...(quota && { mayHaveOpen: quota.open, mayProposeADay: quota.perDay }),
          ...(standingApprovals.length > 0 && { standingApprovals }),
          waiting: waiting.map(summaryOf),
          ...(toAnswer.length > 0 && { toAnswer }),
        }
      },
    }),
    defineTool<ChangeArguments>({
      name: 'preview_change',
      title: 'Preview a change',
      description:
        'What a change would alter, whether it would be accepted, who would have to approve it, the stages in which it would go out, and what the risk rules found (`risk.findings`) and could not evaluate (`risk.notEvaluated`). No findings does not mean safe. Writes nothing. Do this before propose_change.',
      takes: changeParameters,
      needs: ['title', 'reason'],
      run: (given, caller) =>
        advised(() => preview({ ...given, prompt: 'none', model: 'none' }, caller)),
    }),
    defineTool<ProposalArguments>({
      name: 'propose_change',
      title: 'Propose a change',
      description:
        'Signs and sends a change. It takes effect only after people have approved it: tell them what `next` says, with the fingerprint. But a switch of a standing approval that names you (see who_am_i) becomes active at once.',
      takes: { ...changeParameters, ...provenance },
      needs: ['title', 'reason', ...Object.keys(provenance)],
      signs: true,
      run: (given, caller) => advised(() => propose(given, caller)),
    }),
    defineTool<
      FalseAlarms & { readonly change: string; readonly text: string; readonly path?: string }
    >({
      name: 'comment_on_change',
      title: 'Comment on a change',
      description:
        'Signs a question, an answer or a remark. It neither approves nor blocks. It is stored for ever: leave out secrets.',
      takes: {
        change: changeArgument,
        text: { type: 'string', minLength: 1, description: 'Plain text, for people.' },
        path: { type: 'string', description: 'The path of the change that it is about, if one.' },
        ...notSecretParameter('The word comment'),
      },
      needs: ['change', 'text'],
      signs: true,
      async run(given, { signal }) {
        refuseSecretTexts({ comment: given.text }, given)
        await readAgent(client, person)
        const { clusterId } = await access.cluster()
        const author = { clusterId, person, keyId: signer.keyId }
        const { found, message } = await prepareComment(access, client, author, given)
        signal.throwIfAborted()
        await client.comment(await signAsync(message, signer))
        const { changeId, revision, state } = found.change
        return { change: changeId, revision, state }
      },
    }),
    defineTool<FalseAlarms & { readonly change: string; readonly comment?: string }>({
      name: 'withdraw_change',
      title: 'Withdraw a change',
      description:
        'Closes a change that you proposed and that is not active yet, or ends your temporary use of a standing approval early.',
      takes: {
        change: changeArgument,
        comment: { type: 'string', description: 'Why.' },
        ...notSecretParameter('The word comment'),
      },
      needs: ['change'],
      signs: true,
      async run({ change, comment, ...given }, { signal }) {
        refuseSecretTexts({ comment }, given)
        await readAgent(client, person)
        const { clusterId } = await access.cluster()
        const found = await readChange(access, client, change, { asker: person, showsDiff: false })
        if (isDrillFolder(await access.cluster())) refuseProductionChange(found.opened.body)
        const remark = comment === undefined ? {} : { comment }
        const notAfter = await client.notAfter()
        const signatory = { clusterId, person, keyId: signer.keyId, notAfter, change: found.change }
        const action = composeAction({ ...signatory, ...remark, action: 'withdraw' })
        signal.throwIfAborted()
        const { state = 'WITHDRAWN' } = await client.withdraw(await signAsync(action, signer))
        return {
          change: found.change.changeId,
          state: found.change.state === 'ACTIVE' ? await stateOf(found.change.changeId) : state,
        }
      },
    }),
  ]

  async function advised(act: () => Promise<JsonObject>): Promise<JsonObject> {
    const known = await readAgent(client, person)
    return act().catch(async (thrown: unknown) => {
      const error = CountersignError.from(thrown)
      const next = await adviceOn(client, known, error)
      throw next === undefined ? error : withAdvice(error, next)
    })
  }

  async function compose(given: ProposalArguments, caller: ToolCaller) {
    refuseSecretTexts({ title: given.title, reason: given.reason }, given)
    const { clusterId } = await access.cluster()
    const author = { clusterId, person, keyId: signer.keyId, rate, isAccepted, previewUse }
    const request = { ...requestOf(given, caller.name, model), isEntered: true }
    if (given.revises === undefined) return composeRoutine(client, request, author)
    const { change, opened } = await readChange(access, client, given.revises, {
      asker: person,
      showsDiff: false,
    })
    const revised = {
      ...definedFields(opened.body, ['ticket', 'lasts']),
      ...request,
      ...earlierTierOf(change),
    }
    return composeRoutine(client, revised, author, nextRevisionOf(change, { clusterId }))
  }

  async function stateOf(changeId: string): Promise<string> {
    return shownState((await client.getChange(changeId)).value)
  }

  function previewUse(draft: Composed<ProposeBody>) {
    return previewMessage(client, draft, signer)
  }

  async function rate(draft: Composed<ProposeBody>) {
    return tierIn((await previewMessage(client, draft, signer)).risk)
  }

  async function isAccepted(draft: Composed<ProposeBody>): Promise<boolean> {
    return (await previewMessage(client, draft, signer)).result.kind === 'accepted'
  }

  async function preview(given: ProposalArguments, caller: ToolCaller): Promise<JsonObject> {
    const { message, reviewed, use, remarks } = await compose(given, caller)
    const { value } = await askPreview(client, message, signer)
    const { result, rules, explanation, risk } = value
    if (result.kind === 'refused') throw CountersignError.fromRefusal(result.refusal)
    refuseUntimely(value, false)
    shown.previewed(message.body)
    return {
      verdict: isChoice(use)
        ? 'would become active at once, without a review'
        : 'would be accepted',
      ...definedFields({ standingApproval: use?.name, lasts: message.body.lasts }),
      ...(remarks.length > 0 && { remarks }),
      diff: describedDiff(await verifiedSheet(access, reviewed)),
      needs: (use ? [] : rules).map(
        ({ policy, rule }) =>
          `${policy}/${rule.id}: ${needText(rule, tierIn(risk), message.body.kind)}`,
      ),
      ...(message.body.stages && {
        stages: message.body.stages.map((stage) => `${stageText(stage)} for ${stage.bake}`),
      }),
      ...definedFields({
        warnings: value.warnings,
        timing: timingText(value),
        arrival: value.arrival,
        watchedBy: value.forecast && forecastTexts(value),
      }),
      ...(explanation && approvalsJson(explanation)),
      risk: previewedRisk(risk),
    }
  }

  async function propose(given: ProposalArguments, caller: ToolCaller): Promise<JsonObject> {
    const { message, reviewed, isRewrite, remarks } = await compose(given, caller)
    shown.refuseMoved(message.body, reviewed.diff)
    if (isRewrite !== true) refuseUnchanged(reviewed.diff)
    // Sign nothing after the user has pressed "stop".
    caller.signal.throwIfAborted()
    const { changeId = message.body.changeId } = await client.propose(
      await signAsync(message, signer),
    )
    shown.forget(message.body)
    const found = await readChange(access, client, changeId)
    const [tried] = await awaitTrials(client, [found.change], { signal: caller.signal })
    return {
      ...changeOf(
        tried === found.change ? found : await readChange(access, client, changeId),
        wording,
      ),
      ...(remarks.length > 0 && { remarks }),
    }
  }
}

function requestOf(
  given: ProposalArguments,
  caller: string,
  model: string | undefined,
): ChangeRequest {
  const puts = Object.entries(given.set ?? {}).map(([path, value]: [string, Json]): ProposedOp => ({
    action: 'put',
    path,
    value,
  }))
  const deletes = (given.delete ?? []).map((path): ProposedOp => ({ action: 'delete', path }))
  if (puts.length + deletes.length === 0) {
    throw badInput('Nothing would change.', 'Name what to change in set or delete.')
  }
  if (given.lasts !== undefined && parseDuration(given.lasts) === null)
    throw badInput('lasts is not a duration.', 'Write it like "30m", "2h" or "7d".')
  return {
    ops: [...puts, ...deletes],
    title: given.title,
    reason: given.reason,
    ...definedFields({ ticket: given.ticket, lasts: given.lasts }),
    notSecret: (given.not_secret ?? []).map((path) => ({ path })),
    asserts: (given.relies_on ?? []).map((path) => ({ path })),
    dependsOn: [],
    provenance: {
      model: model ?? given.model ?? '',
      promptDigest: sha256OfText(given.prompt),
      tool: `${caller.slice(0, callerMax)}, by countersign mcp`,
    },
  }
}

/** Characters kept of the caller's name, so that the `tool` field of a provenance fits its 200 bytes. */
const callerMax = 40

/** The person of kind `agent` in whose name a model proposes. */
export interface Agent {
  readonly person: string
  readonly signer: AsyncSigner
  /** The model's name as the operator gave it. If absent, each call must state it. */
  readonly model?: string
}

/**
 * Reads the agent's current record. Refuses any other kind of person, because a model must not hold a key that can
 * approve or that counts as a human author.
 */
export async function readAgent(client: CountersignClient, id: string): Promise<Person> {
  const path = `/sys/people/${id}`
  const found = await client.get(path).catch(ignoring('UNKNOWN_PATH'))
  if (found === undefined) {
    throw usage(
      `There is no person ${id} in this cluster.`,
      'Find the id of the AI agent with `countersign people`, and give it with --as.',
    )
  }
  const person = documentIn('person', found.value)
  if (person?.kind === 'agent') return person
  throw usage(
    `${id} is ${person?.kind === 'service' ? 'a service' : 'a human'}. A model can only sign as an agent.`,
    `Register an AI agent (countersign invite BOT --kind agent --sponsor ${id}) and name it with --as, or add --read-only.`,
  )
}

/** Returns a next step for the refusals that an agent can act on. */
async function adviceOn(
  client: CountersignClient,
  { id, scope = [], sponsor = 'a human' }: Person,
  { code, details }: CountersignError,
): Promise<string | undefined> {
  if (code === 'AUTHOR_NOT_ALLOWED') {
    const where = scope.length === 0 ? 'nowhere yet' : `on ${scope.join(', ')}`
    return `You may propose ${where}, where the policy admits AI agents. For anything else ask ${sponsor} to propose it.`
  }
  if (code === 'TICKET_REQUIRED') {
    return `Give its link in the argument ticket. If you have none, ask ${sponsor} for it.`
  }
  if (code === 'SECRET_NOT_SEALED' && 'paths' in details) {
    return `Nothing was recorded. You cannot seal a secret: ask ${sponsor} to propose it with \`countersign propose --seal PATH\`. If it is no secret, list its path in the argument not_secret. Approvers see that.`
  }
  if (code !== 'QUOTA_EXCEEDED') return undefined
  const { next } = details
  if (typeof next === 'number') return `Propose again after ${timeText(next)}.`
  const open = await waitingChanges(client, id)
  if (open.length === 0) return undefined
  const names = open.map(({ changeId, title }) => `${shortId(changeId)} "${title}"`)
  return `Withdraw a change that is not needed (withdraw_change), or wait until people have decided: ${names.join(', ')}.`
}

async function waitingChanges(client: CountersignClient, author: string) {
  const { value } = await client.listChanges({
    author,
    states: openStates,
    limit: 100,
    withDifference: true,
  })
  return value
}

async function approvalsNaming(client: CountersignClient, person: string): Promise<JsonObject[]> {
  const { approvals } = (await client.listStanding()).value
  return approvals
    .filter(({ people }) => people.includes(person))
    .map(({ name, document, state, why, usesLeft }) => ({
      name,
      allows: [standingText(document, timeText), ...stepsTexts(document)].join(' '),
      state,
      ...(why !== '' && { why }),
      usesLeftToday: usesLeft,
    }))
}

async function unansweredChanges(client: CountersignClient, person: string): Promise<JsonObject[]> {
  const read = await client.listWaiting({ person })
  return read.value.changes.flatMap(({ needs, changeId, rejectedBy, askedBy }) =>
    needs === 'answer' ? [{ change: changeId, rejectedBy, askedBy }] : [],
  )
}
