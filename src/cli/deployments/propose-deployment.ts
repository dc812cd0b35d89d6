/** Shows the gate's proposal, and has the person or agent who runs it sign. */
import { releaseTargetAt } from '../../domain/kubernetes/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { ignoreFailure, withAdvice } from '../../base/failures.js'
import { membersOf } from '../../base/unknown-json.js'
import { firstFew } from '../../base/wording.js'
import type { Json } from '../../core/signing/index.js'
import {
  composeChange,
  previewMessage,
  refuseUntimely,
  verifiedSheet,
  explainUnsatisfiable,
} from '../../client/changes/index.js'
import {
  composeDeployment,
  hasLostRace,
  sendDeployment,
  type GateProposal,
} from '../../tasks/pipeline-gate/index.js'
import {
  nextRevisionOf,
  openRevision,
  readCurrent,
  requestOf,
  valueOf,
  type CountersignClient,
} from '../../client/api/index.js'
import { plainWords } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { findApplyFaults } from '../../domain/risk/index.js'
import { dryRunJson, foresee, needLines, refusalIn } from '../changes/foresee.js'
import { ratingAuthor } from '../changes/rating-author.js'
import { lookUpRequesters } from '../changes/requesters.js'
import type { Output } from '../output.js'
import { codeLines, proposalQuestion, reviewLines } from '../present/review.js'
import { nodeWarningLines } from '../present/rollout.js'
import { signingLines } from '../present/signing.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { commitLines } from './commit-list.js'

export interface DeploymentRequest {
  readonly title?: string
  readonly ticket?: string
  readonly reasons: readonly string[]
  /** Accounts of the people who requested the deployment. */
  readonly requesters: readonly string[]
  /** Time to collect approvals, if shorter than the policy's. */
  readonly open?: string
  /** The model name, if an AI agent runs the gate. */
  readonly model?: string
}

/** Returns false if another proposal won the race. The caller should then read the state again. */
export async function proposeDeployment(
  { session, client, log }: { session: Session; client: CountersignClient; log: Output },
  { title, ticket, reasons, requesters, open, model }: DeploymentRequest,
  proposal: GateProposal,
): Promise<boolean> {
  const { subject } = proposal
  const author = await ratingAuthor(session)
  const { signer } = await session.signer()
  const isAgent = await isAgentIn(client, author.person)
  const asked = await lookUpRequesters(session, client, requesters, isAgent || undefined)
  const commits = await commitLines(client, proposal, session.environment)
  const terms = {
    title: title ?? subject.title,
    reasons: [...reasons, ...asked.caveats, ...commits],
    requestedBy: asked.requestedBy,
    ...definedFields({ ticket, open }),
    // A manifest can have a password in `env`. The approval of a digest holds only names.
    isEntered: releaseTargetAt(subject.path) !== null,
    notSecret: (session.options.notSecret ?? []).map((path) => ({ path })),
    ...(isAgent && { provenance: { model: model ?? 'none', tool: 'countersign gate' } }),
  }
  const composed = await composeDeployment(client, proposal, terms, author).catch(
    (thrown: unknown) => throwWithSecretAdvice(thrown, proposal),
  )
  if (composed === null) return false
  const { message, reviewed } = composed
  // A preview costs a risk analysis, and a touch of a hardware key. So it is for a chosen time, or a person who reads it.
  const isRead = !isAgent && session.options.yes !== true && signer.description === undefined
  const preview = session.isDryRun
    ? await foresee(session, composed)
    : isRead || open !== undefined
      ? await previewMessage(client, message, signer).catch(() => undefined)
      : undefined
  const advised = (thrown: unknown): CountersignError => {
    const error = explainUnsatisfiable(thrown, asked)
    if (error.code !== 'AUTHOR_NOT_ALLOWED') return error
    const next = `Check --for, and that a rule lets ${author.person} propose on ${subject.path.replace(/[^/]+$/, '')}. See docs/guides/deployments.md#set-it-up.`
    return withAdvice(error, next, plainWords(error.message))
  }
  const refusal = refusalIn(preview)
  if (refusal !== undefined) {
    if (await hasLostRace(client, message.body, refusal)) return false
    throw advised(refusal)
  }
  refuseUntimely(preview, true)
  const options = { style: log.remarkStyle, detail: session.output.detail }
  const end = isAgent
    ? codeLines(reviewed, options)
    : await signingLines(session, message.body, reviewed)
  log.note(reviewLines(await verifiedSheet(session, reviewed), options), end)
  log.note(composed.remarks ?? [], nodeWarningLines(preview, log.remarkStyle))
  for (const warning of await applyWarnings(client, proposal)) log.note(escapeLine(warning))
  if (session.isDryRun && preview) log.note(needLines(composed, preview))
  // An agent is never prompted, even if its CI runner provides a terminal.
  if (!isAgent || session.isDryRun) {
    await session.confirm(proposalQuestion([{ title: message.body.title }]), () => ({
      changes: [dryRunJson(composed, preview)],
    }))
  }
  return sendDeployment(client, composed, signer).catch((thrown: unknown) => {
    throw advised(thrown)
  })
}

/** Nothing opens a sealed value inside a release, so the usual advice would not work. */
async function throwWithSecretAdvice(thrown: unknown, { writes }: GateProposal): Promise<never> {
  const release = writes.find(({ path }) => releaseTargetAt(path) !== null)
  const isSecret = thrown instanceof CountersignError && thrown.code === 'SECRET_NOT_SEALED'
  if (!isSecret || release === undefined) throw thrown
  const { addsSecret } = await import('../../domain/risk/secrets.js')
  const suspects = Object.entries(membersOf(membersOf(release.value)['objects']))
    .filter(([, object]) => addsSecret(release.path, object as Json))
    .map(([key]) => key)
  const where = suspects.length === 0 ? '' : ` See ${firstFew(suspects, 3)}.`
  throw withAdvice(
    thrown,
    `Nothing was recorded.${where} Move it into a Kubernetes Secret, whose data is no part of a release. If it is no secret, add --not-secret ${release.path}`,
  )
}

const lapsedCodes: ReadonlySet<ErrorCode> = new Set(['SUSPENDED', 'NOT_COVERED', 'QUOTA_EXCEEDED'])

/** Revises the pipeline's use of a standing approval that has stopped holding. The id stays, and so does a link to it. */
export async function fallBack(
  { session, client, log }: { session: Session; client: CountersignClient; log: Output },
  change: ChangeView,
): Promise<void> {
  const lapse = change.explanation.blocked.find(({ code }) => lapsedCodes.has(code))
  if (lapse === undefined || session.isDryRun) return
  const author = await ratingAuthor(session).catch(ignoreFailure)
  if (author?.person !== change.author) return
  const { clusterId } = author
  const opened = openRevision(change, { clusterId })
  if (opened.body.standing === undefined) return
  const next = nextRevisionOf(change, { clusterId })
  const composed = await composeChange(client, requestOf(opened, false), author, next)
  if (await sendDeployment(client, composed, (await session.signer()).signer)) {
    log.note(`${escapeLine(plainWords(lapse.message))} Asking for the usual approvals.`)
  }
}

/** Approvers get the same in the risk report, which a pipeline does not print. */
async function applyWarnings(
  client: CountersignClient,
  { writes }: GateProposal,
): Promise<readonly string[]> {
  const release = writes.find(({ path }) => releaseTargetAt(path) !== null)
  if (release === undefined) return []
  const { path, value: after } = release
  const entry = (await readCurrent(client, [path])).entries.get(path)
  const findings = findApplyFaults({ path, before: entry && valueOf(entry.content), after })
  return findings.map(({ message, advice }) => `Warning: ${message}. ${advice}`)
}

async function isAgentIn(client: CountersignClient, person: string): Promise<boolean> {
  const path = `/sys/people/${person}`
  const entry = (await readCurrent(client, [path])).entries.get(path)
  const document = (entry && valueOf(entry.content)) as { readonly kind?: unknown } | undefined
  return document?.kind === 'agent'
}
