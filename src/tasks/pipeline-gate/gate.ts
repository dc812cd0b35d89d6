/** The gate of a CI pipeline: finds or proposes a deployment's change, waits for approval, verifies the receipt. */
import { setTimeout as delay } from 'node:timers/promises'
import {
  firstOf,
  isOpen,
  linkedId,
  openStates,
  type Hex16,
  type Id,
  type Path,
  type Revision,
} from '../../core/approval/index.js'
import { asksForLineage } from '../../core/audit/receipt/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { gateRequestIn, replacedComment } from '../../base/stored-marks.js'
import {
  openRevision,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import { requireLevel } from '../../client/api/internal.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import {
  isClosedAsTwin,
  replacementOf,
  strandedComment,
  waitsFor,
  withdrawalComment,
  withReason,
} from '../../domain/changes/index.js'
import { whyStranded } from '../../domain/promotions/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { ancestorsToSign, type Clone } from './ancestry.js'
import { verifyApproval, whyTooOld, type Trusted, type VerifiedApproval } from './approval.js'
import { ApprovedVersions } from './approved-versions.js'
import { askMajority, proveVoters, type MajorityQuery } from './ask-majority.js'
import { objectionFor } from './deployment-status.js'
import { refuseUntriedImages } from './linking.js'
import {
  candidateFor,
  findAskedSince,
  findEndOfFirst,
  findNewer,
  findOvertakers,
  findStandIn,
  revocationAdvice,
} from './outdated.js'
import { changeIdFor, readRestrictedBasis, type IdBasis, type GateProposal } from './proposal.js'
import { replaceOlder } from './replace-older.js'
import type {
  ApprovedSubject,
  GateIdentity,
  GateObstacle,
  ApprovalToConfirm,
  GateSubject,
  Unrequested,
} from './subject.js'
import { GateVersions, type VersionContext } from './versions.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { mayQuote, readRestrictions, Reasons } from '../../client/changes/index.js'

export interface GateRequest extends Trusted {
  readonly subject: GateSubject
  /** The subject for the target that follows. The gate proposes it too, and does not wait for it. */
  readonly second?: GateSubject
  readonly waitMs: number
  /** Id prefixes of the rejected, withdrawn, revoked or superseded changes that `--again` overrides. */
  readonly again: readonly string[]
  /** An older approval is asked for again. */
  readonly maxAgeMs?: number
  /** URL of the web page. The default is the page of a node. */
  readonly page?: string
  /** Skips asking a majority whether the approval was revoked. */
  readonly trustsOneNode: boolean
}

interface GateResult {
  readonly approval: VerifiedApproval
  readonly receipt: Uint8Array
}

interface GateContext
  extends GateIdentity, VersionContext, Pick<MajorityQuery, 'dial' | 'timeoutMs' | 'signal'> {
  readonly client: CountersignClient
  readonly cluster: ClusterDirectory
  /** Returns who signs, also if no person was named. */
  readonly signatory: () => Promise<Id>
  readonly nowMs: () => number
  /** Returns false if another proposal won the race. */
  readonly propose: (proposal: GateProposal) => Promise<boolean>
  /** Revises a change whose standing approval no longer holds, so that it collects the usual approvals. */
  readonly fallBack: (change: ChangeView) => Promise<void>
  readonly clone: Clone
  /** Words an error of the client for people. */
  readonly explain: (error: CountersignError) => string
  readonly progress: {
    /** The lines are escaped. */
    say(...lines: readonly (string | readonly string[])[]): void
    seen(change: ChangeView): void
    away(error: CountersignError): void
  }
}

/** Polling interval. No watch reports decisions, and a second is enough because people take minutes. */
const pauseMs = { first: 100, most: 1000 }

/** The poll after a lost race normally finds the winner. This many losses mean that ids are taken deliberately. */
const racesMax = 16

const obstacleCodes: Readonly<Record<GateObstacle['kind'], ErrorCode>> = {
  rejected: 'DEPLOYMENT_REJECTED',
  withdrawn: 'DEPLOYMENT_WITHDRAWN',
  revoked: 'DEPLOYMENT_REVOKED',
  superseded: 'DEPLOYMENT_SUPERSEDED',
  lapsed: 'DEPLOYMENT_STALE',
}

export class Gate {
  readonly #context: GateContext
  readonly #request: GateRequest
  /** The change that the gate waits for, and its URL on the web page. */
  #followed: { readonly changeId: Hex16; readonly url: string } | null = null
  #racesLost = 0
  /** The revision of an approval that is too old. */
  #expired: Revision = 0
  /** The prefixes of `--again`, and the changes that are linked to those. */
  readonly #again: string[]
  readonly #versions: GateVersions
  readonly #approved: ApprovedVersions
  readonly #second: Gate | undefined
  /** True if `--again` has let the job go back at its first target, which then holds for this one too. */
  #goesBack = false

  constructor(
    context: GateContext,
    { second, ...request }: GateRequest,
    versions = new GateVersions(context, second !== undefined, request.subject.isNamed),
  ) {
    this.#context = context
    this.#request = request
    this.#again = [...request.again]
    this.#versions = versions
    this.#approved = new ApprovedVersions(context.client, versions, request.subject)
    this.#second = second && new Gate(context, { ...request, subject: second }, versions)
  }

  /** Resolves only with a verified approval. */
  async pass(): Promise<GateResult> {
    const { signal } = this.#context
    const endMs = performance.now() + this.#request.waitMs
    for (let pause = pauseMs.first; ; pause = Math.min(2 * pause, pauseMs.most)) {
      const outcome = await this.#poll().catch((thrown: unknown) => CountersignError.from(thrown))
      if (signal.aborted) throw this.#interrupted()
      const isError = outcome instanceof CountersignError
      if (!isError && 'approval' in outcome) return outcome
      if (isError && !errorTable[outcome.code].retryable) throw outcome
      const leftMs = endMs - performance.now()
      if (leftMs <= 0) throw isError ? this.#unanswered(outcome) : this.#pending(outcome)
      if (isError) this.#context.progress.away(outcome)
      await delay(Math.min(pause, leftMs), undefined, { signal }).catch(() => undefined)
    }
  }

  /** Polls once, proposing the change if necessary. Returns the approval, or the change if it is still open. */
  async #poll(): Promise<GateResult | ChangeView> {
    const { client, clusterId } = this.#context
    const { subject } = this.#request
    if (this.#second !== undefined && this.#followed === null) {
      await requireLevel(client)
      await refuseUntriedImages(client, subject, this.#second.#request.subject)
    }
    const found = await this.#ask()
    if ('approval' in found) {
      if (this.#second) await this.#second.#askAfter(found.approval.changeId)
      return found
    }
    const { value: change } = await client.getChange(found.changeId)
    const isAlive = isOpen(change) || change.state === 'ACTIVE'
    if (this.#second && isAlive) await this.#second.#askAfter(change.changeId)
    else if (this.#second) {
      const newer = replacementOf(change)
      await this.#versions.withdrawFollowers(
        change,
        newer === undefined ? strandedComment : replacedComment(newer),
      )
    }
    this.#context.progress.seen(change)
    const first = this.#firstOf(change)
    const isStranded = whyStranded(change) !== undefined
    if (isStranded) await this.#context.withdraw(change, strandedComment)
    if ((isStranded || !isAlive) && (await this.#goesOnByEmergency(change))) {
      this.#followed = null
      return this.#poll()
    }
    if (first !== undefined && (isStranded || withdrawalComment(change) === strandedComment)) {
      const end = await findEndOfFirst(client, first)
      if (end !== null) throw await this.#refused([end])
    }
    if (isOpen(change) && subject.asksFor(change, clusterId)) {
      await this.#context.fallBack(change)
      return change
    }
    if (first === undefined || change.state !== 'STALE') return this.#conclude(change)
    // The release before it has stood meanwhile, and has taken the path.
    this.#followed = null
    return this.#poll()
  }

  /** Reports whether an emergency has taken the place of this ended change, or of the one that it was to follow. */
  async #goesOnByEmergency(ended: ChangeView): Promise<boolean> {
    const status = await this.#request.subject.status(this.#context, this.#expired)
    if (status.kind === 'approved')
      return (await findStandIn(this.#context, ended.changeId)) !== undefined
    if (status.kind === 'asked' && status.change.changeId === ended.changeId) return false
    if (status.kind === 'asked' && status.change.kind === 'emergency') return true
    const first = this.#firstOf(ended)
    return first !== undefined && (await findStandIn(this.#context, first)) !== undefined
  }

  /** Returns the approval, or else finds or proposes the change to wait for. */
  async #ask(first?: Hex16): Promise<GateResult | { readonly changeId: Hex16 }> {
    const { client, withdraw } = this.#context
    const { subject } = this.#request
    while (this.#followed === null) {
      // It is read first, so that a change which the status misses has taken the id.
      const basis = await readRestrictedBasis(client, subject)
      const status = await subject.status(this.#context, this.#expired)
      if (status.kind === 'unasked')
        await this.#propose(status, basis ?? { ...subject, newest: status.newest }, first)
      else if (status.kind === 'asked') {
        const { change } = status
        if (whyStranded(change) !== undefined && (await withdraw(change, strandedComment))) continue
        await this.#follow(
          change.changeId,
          'Found',
          ` by ${change.author}: ${escapeLine(change.title)}`,
        )
        if (first !== undefined && this.#firstOf(change) !== first) {
          this.#context.progress.say(
            `It was proposed by itself, and does not wait for change ${shortId(first)}.`,
          )
        }
      } else {
        const result = await this.#verify(status)
        if ('approval' in result) return result
        this.#expired = status.revision
        this.#context.progress.say(`${result.tooOld} Asking for a fresh approval.`)
      }
    }
    return this.#followed
  }

  /** Sees to it that a change for this target follows `first`, unless the target has its approval. */
  async #askAfter(first: Hex16): Promise<void> {
    if (this.#followed !== null) {
      const { value: change } = await this.#context.client.getChange(this.#followed.changeId)
      if (change.state !== 'STALE') return
      this.#followed = null
    }
    const found = await this.#ask(first)
    if (!('approval' in found)) return
    this.#followed = { changeId: found.approval.changeId, url: '' }
    this.#context.progress.say(`It is approved for ${this.#request.subject.target} already.`)
  }

  #firstOf(change: ChangeView): Hex16 | undefined {
    return firstOf(openRevision(change, { clusterId: this.#context.clusterId }).body)
  }

  /** Checks the stored value: another change may have approved the same thing, or this one may already be revoked. */
  async #conclude(change: ChangeView): Promise<GateResult> {
    const status = await this.#request.subject.status(this.#context, this.#expired)
    if (status.kind === 'approved') {
      const result = await this.#verify(status)
      if ('approval' in result) return result
      throw this.#failure(
        'APPROVAL_TOO_OLD',
        result.tooOld,
        'Run the job again. It asks for a fresh approval.',
      )
    }
    const isOverruled = change.activation !== undefined || isClosedAsTwin(change)
    const own = objectionFor(this.#context, change)
    const found = status.kind === 'unasked' ? status.obstacles : []
    if (own !== null && !(isOverruled && found.length > 0)) throw await this.#refused([own])
    if (isOverruled && found.length > 0) throw await this.#refused(found)
    if (isOverruled || change.state !== 'STALE' || status.kind !== 'unasked')
      throw this.#lapsed(change)
    // A release goes stale when another one is approved first.
    const all = await this.#withNewer(found, status, this.#firstOf(change), change.author)
    const isOvertaken = all.some((each) => each.kind === 'superseded' && !this.#isOverridden(each))
    throw isOvertaken ? await this.#refused(all) : this.#lapsed(change)
  }

  #isOverridden({ changeId, first }: Pick<GateObstacle, 'changeId' | 'first'>): boolean {
    return this.#again.some((prefix) => changeId.startsWith(prefix) || first?.startsWith(prefix))
  }

  async #propose(status: Unrequested, basis: IdBasis, given?: Hex16): Promise<void> {
    const { obstacles, first } = await this.#place(status, given)
    if (!obstacles.every((obstacle) => this.#isOverridden(obstacle)))
      throw await this.#refused(obstacles)
    if (this.#racesLost >= racesMax) {
      const message = 'Other changes keep taking the id or the path of this deployment.'
      throw this.#failure('DEPLOYMENT_STALE', message, 'See who proposes them: countersign changes')
    }
    const unused = changeIdFor(this.#context.clusterId, basis, this.#racesLost)
    const changeId = first === undefined ? unused : linkedId(unused, first)
    const { subject } = this.#request
    const explained = await this.#explained(
      obstacles,
      status.writes.map(({ path }) => path),
    )
    const ancestors = await this.#ancestors(status, first)
    const proposal = { ...status, obstacles: explained, changeId, subject, first, ancestors }
    if (await this.#context.propose(proposal)) await this.#follow(changeId, 'Proposed', '.')
    else this.#racesLost += 1
  }

  async #ancestors(status: Unrequested, first: Hex16 | undefined): Promise<readonly string[]> {
    const own = candidateFor(status, await this.#context.signatory(), first)
    const isPlan = this.#request.subject.images.some(({ plan }) => plan !== undefined)
    if (isPlan || own.build.commit === undefined) return []
    const waiting = await this.#versions.rivals(own, openStates)
    const approved = (await this.#approved.others()).map(({ version }) => version)
    return ancestorsToSign(this.#context.clone, own, [...waiting, ...approved])
  }

  /** Returns the change that a new proposal follows, and all that stands against it. */
  async #place(
    status: Unrequested,
    given: Hex16 | undefined,
  ): Promise<{ readonly obstacles: readonly GateObstacle[]; readonly first: Hex16 | undefined }> {
    const { client } = this.#context
    const { attempt, obstacles } = status
    // A job that runs only its second gate again must not get around staging.
    const earlier = attempt && this.#firstOf(attempt)
    const pair = attempt === undefined || earlier === undefined ? [] : [earlier, attempt.changeId]
    if (pair.some((changeId) => this.#isOverridden({ changeId }))) pushAll(this.#again, pair)
    const first = given ?? (earlier && ((await findStandIn(this.#context, earlier)) ?? earlier))
    const end = first === undefined ? null : await findEndOfFirst(client, first)
    const found = end === null ? obstacles : [...obstacles, end]
    const known = await this.#withNewer(found, status, first)
    const all = known.length > 0 ? known : await this.#askedSince(status, first)
    // The first gate has let the job go back, so the second does too.
    if (given !== undefined && this.#again.length > 0)
      pushAll(
        this.#again,
        all.slice(found.length).map(({ changeId }) => changeId),
      )
    return { obstacles: all, first: end === null ? first : undefined }
  }

  /** Adds a newer version, unless the job is stopped anyway or goes back on purpose. Answering a rejection does not say that. */
  async #withNewer(
    obstacles: readonly GateObstacle[],
    status: Unrequested,
    first: Hex16 | undefined,
    author?: Id,
  ): Promise<readonly GateObstacle[]> {
    const isSettled = obstacles.some(
      (each) => each.kind === 'superseded' || !this.#isOverridden(each),
    )
    if (isSettled || status.isRenewal) return obstacles
    const own = candidateFor(status, author ?? (await this.#context.signatory()), first)
    const newer = await findNewer(this.#versions, this.#approved, this.#context.clone, own)
    return newer === null ? obstacles : [...obstacles, newer]
  }

  async #askedSince(
    status: Unrequested,
    first: Hex16 | undefined,
  ): Promise<readonly GateObstacle[]> {
    if (status.isRenewal) return []
    const { clone, signatory } = this.#context
    const own = candidateFor(status, await signatory(), first)
    const found = await findAskedSince(this.#versions, clone, own, status.attempt?.changeId)
    return found === null ? [] : [found]
  }

  async #follow(changeId: Hex16, how: string, rest: string): Promise<void> {
    const url = `${this.#request.page ?? (await this.#pageOfNode())}/#/changes/${changeId}`
    this.#followed = { changeId, url }
    this.#context.progress.say(
      `${how} change ${shortId(changeId)}${rest}`,
      `Review it at ${escapeLine(url)}`,
    )
    const own = await this.#versions.read(changeId)
    if (gateRequestIn(own.opened.rationale ?? '') === 'renewal') return
    const said = await replaceOlder(this.#versions, this.#context.clone, own)
    if (said.length > 0) this.#context.progress.say(said.map(escapeLine))
  }

  async #pageOfNode(): Promise<string> {
    const { client, cluster } = this.#context
    const { nodes } = cluster
    const status = await client.status().catch(() => undefined)
    const node = nodes.find(({ id }) => id === status?.nodeId) ?? nodes[0]
    const page =
      node && (await client.mailbox.page(node.client, { deadlineMs: 2000 }).catch(() => ''))
    // People can sign only over HTTPS or at localhost. The address in cluster.json may not even resolve for them.
    if (page !== undefined && /^(https:\/\/|http:\/\/localhost[:/])[\w.:/~%-]{0,200}$/.test(page))
      return page.replace(/\/+$/, '')
    return `http://${node?.status ?? ''}`
  }

  async #verify({
    changeId,
    revision,
    needs,
  }: ApprovedSubject): Promise<GateResult | { readonly tooOld: string }> {
    const { client } = this.#context
    const { subject, level, trust, maxAgeMs } = this.#request
    const receipt = await client.receipt(changeId, { level, lineage: asksForLineage(trust) })
    const name = `The receipt of change ${shortId(changeId)}`
    const approval = verifyApproval({ name, bytes: receipt }, this.#request, subject)
    const newer = await this.#refuseOvertaken(revision)
    const nowMs = this.#context.nowMs()
    const tooOld = maxAgeMs === undefined ? null : whyTooOld(approval, { nowMs, maxAgeMs })
    if (tooOld !== null) return { tooOld }
    const remarks = [
      ...((await subject.remarks?.(client)) ?? []),
      ...revocationAdvice(newer, subject.target),
    ]
    if (!this.#request.trustsOneNode) await this.#confirm({ receipt, approval }, needs)
    if (remarks.length > 0) this.#context.progress.say(remarks.map(escapeLine))
    return { receipt, approval }
  }

  /** Returns the newer versions behind which the job goes back on purpose. */
  async #refuseOvertaken(revision: Revision): Promise<readonly GateObstacle[]> {
    const all = await findOvertakers(this.#approved, this.#context.clone, revision)
    const [newer] = all
    if (!newer || this.#goesBack) return all
    if (!this.#isOverridden(newer)) throw await this.#refused([newer])
    if (this.#second) this.#second.#goesBack = true
    return all
  }

  async #confirm(
    { receipt, approval }: GateResult,
    needs: readonly ApprovalToConfirm[],
  ): Promise<void> {
    const { path, check, endedBy } = this.#request.subject
    const holds: ApprovalToConfirm['holds'] = (write) => check(write).kind === 'approved'
    const { client, cluster, dial, timeoutMs, signal } = this.#context
    const dissent = await askMajority({
      approvals: [{ path, revision: approval.revision, holds }, ...needs],
      voters: await proveVoters(client, receipt, cluster, this.#request.trust),
      addresses: [...new Set([...client.addresses, ...cluster.nodes.map((node) => node.client)])],
      dial,
      timeoutMs,
      signal,
    })
    if (dissent === null) return
    const obstacle = endedBy(dissent.write, approval.changeId)
    throw await this.#refused([
      { ...obstacle, write: dissent.write, text: `${dissent.nodeId} says: ${obstacle.text}` },
    ])
  }

  /** Adds why each approval was ended. A change of the paths `quotedAt` must not reveal a restricted reason. */
  async #explained(
    obstacles: readonly GateObstacle[],
    quotedAt?: readonly Path[],
  ): Promise<readonly GateObstacle[]> {
    const { client, clusterId } = this.#context
    const reasons = new Reasons(client, clusterId)
    return mapInGroups(obstacles, async (obstacle) => {
      const { write, text } = obstacle
      if (write === undefined) return obstacle
      const { paths = [] } = await reasons.ofChange(write.changeId)
      if (quotedAt && !mayQuote(await readRestrictions(client), paths, quotedAt)) return obstacle
      return { ...obstacle, text: withReason(text, await reasons.ofWrite(write)) }
    })
  }

  /** The first obstacle that `--again` does not name gives the code. */
  async #refused(found: readonly GateObstacle[]): Promise<CountersignError> {
    const obstacles = await this.#explained(found)
    const { kind, changeId, ownName } = (obstacles.find((each) => !this.#isOverridden(each)) ??
      obstacles[0]) as GateObstacle
    const ended = obstacles.find(({ isOfFirst }) => isOfFirst)
    // The first gate knows a revocation by the change that made it.
    const named = ended?.write ? [...obstacles, ended.write] : obstacles
    // What was given may be for another gate of the job, which would otherwise refuse next time.
    const all = [...named.map((each) => each.changeId), ...this.#request.again]
    const ids = [...new Set(all.map((each) => shortId(each)))].join(',')
    const orName =
      ownName === undefined
        ? ''
        : `If the two are different things, give this one --name ${JSON.stringify(ownName)}. `
    const where = ended ? 'run it from its first gate, the one with --then, and there ' : ''
    const how = kind === 'superseded' ? 'To go back to this version' : 'To ask the approvers again'
    const next =
      kind === 'lapsed'
        ? 'Run the job again from its first gate, the one with --then.'
        : `Running the job again does not change this. ${orName}${how}, ${where}add --again ${ids} --reason "..."`
    // A text can quote a title, which must not begin a line of its own.
    const message = obstacles.map(({ text }) => text.replace(/\s+/g, ' ')).join('\n')
    return this.#failure(obstacleCodes[kind], message, next, changeId)
  }

  /** The error for a change that ended with neither an approval nor an objection. */
  #lapsed({ changeId, state, closed, author }: ChangeView): CountersignError {
    const id = shortId(changeId)
    const next = 'Run the job again. It proposes a new change.'
    const why = closed?.reason === undefined ? '' : ` ${plainWords(closed.reason.message)}`
    if (state === 'EXPIRED') {
      return this.#failure('DEPLOYMENT_EXPIRED', `Change ${id} has expired.${why}`, next)
    }
    const message =
      closed === undefined
        ? `Change ${id} was revised by ${author}, and is not for this deployment any more.`
        : `Change ${id} is ${state.toLowerCase()}.${why}`
    return this.#failure('DEPLOYMENT_STALE', message, next)
  }

  #pending(change: ChangeView): CountersignError {
    const message = `Change ${shortId(change.changeId)} is still open. ${waitsFor(change)}`
    const next = 'Run the job again, or give a longer --wait. It goes on with the same change.'
    return this.#failure('DEPLOYMENT_PENDING', message, next)
  }

  /** Maps every retryable error to the same exit code. */
  #unanswered(error: CountersignError): CountersignError {
    const { next: own } = error.details
    const next = `${typeof own === 'string' ? own : 'Check the cluster with `countersign status`.'} Running the job again is safe.`
    return this.#failure(
      'DEPLOYMENT_UNANSWERED',
      `${this.#context.explain(error)} (${error.code})`,
      next,
    )
  }

  #interrupted(): CountersignError {
    const id = this.#followed?.changeId.slice(0, 8)
    const stays = id === undefined ? '' : ` Change ${id} is not withdrawn.`
    const next = 'Run the same command again to go on.'
    return this.#failure('CANCELLED', `Interrupted.${stays} ${next}`, next)
  }

  #failure(code: ErrorCode, message: string, next: string, about?: Hex16): CountersignError {
    const { target, digest } = this.#request.subject
    const changeId = about ?? this.#followed?.changeId ?? null
    const url = changeId === this.#followed?.changeId ? this.#followed.url : null
    return new CountersignError(code, message, { details: { target, digest, changeId, url, next } })
  }
}
