/** The gate of a CI pipeline: finds or proposes a deployment's change, waits for approval, verifies the receipt. */
import { setTimeout as delay } from 'node:timers/promises'
import { isOpen, type Hex16 } from '../../approval/index.js'
import { asksForLineage } from '../../audit/receipt/index.js'
import { CountersignError, errorTable, type ErrorCode } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import {
  isClosedAsTwin,
  plainWords,
  revocationIn,
  type Objection,
} from '../../client/review/index.js'
import type { ChangeView } from '../../state-machine/index.js'
import { explain } from '../failure-text.js'
import type { Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { approvalIn, type Trusted, type VerifiedApproval } from './approval.js'
import { askMajority, votersOf } from './ask-majority.js'
import { Progress, waitsFor } from './progress.js'
import { changeIdFor, proposeDeployment, type DeploymentRequest } from './propose-deployment.js'
import {
  asksFor,
  objectionFor,
  readStatus,
  type GateIdentity,
  type Unrequested,
} from './deployment-status.js'

export interface GateRequest extends DeploymentRequest, Trusted {
  readonly waitMs: number
  /** Id prefix of the rejected, withdrawn or revoked change that `--again` overrides. */
  readonly again?: string
  /** URL of the web page. The default is the page of a node. */
  readonly page?: string
  /** Skips asking a majority whether the approval was revoked. */
  readonly trustsOneNode: boolean
}

export interface GateResult {
  readonly approval: VerifiedApproval
  readonly receipt: Uint8Array
}

interface GateContext extends GateIdentity {
  readonly session: Session
  /** Human-readable progress, printed even with `--json`. */
  readonly log: Output
  readonly signal: AbortSignal
}

/** Polling interval. No watch reports decisions, and a second is enough because people take minutes. */
const pauseMs = { first: 100, most: 1000 }

/** The poll after a lost race normally finds the winner. This many losses mean that ids are taken deliberately. */
const racesMax = 16

const objectionCodes: Readonly<Record<Objection['kind'], ErrorCode>> = {
  rejected: 'DEPLOYMENT_REJECTED',
  withdrawn: 'DEPLOYMENT_WITHDRAWN',
  revoked: 'DEPLOYMENT_REVOKED',
}

export class Gate {
  readonly #context: GateContext
  readonly #request: GateRequest
  readonly #progress: Progress
  /** The change that the gate waits for, and its URL on the web page. */
  #followed: { readonly changeId: Hex16; readonly url: string } | null = null
  #racesLost = 0

  constructor(context: GateContext, request: GateRequest) {
    this.#context = context
    this.#request = request
    this.#progress = new Progress(context.log, () => context.session.environment.wallMs())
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
      if (isError) this.#progress.away(outcome)
      await delay(Math.min(pause, leftMs), undefined, { signal }).catch(() => undefined)
    }
  }

  /** Polls once, proposing the change if necessary. Returns the approval, or the change if it is still open. */
  async #poll(): Promise<GateResult | ChangeView> {
    const { client, clusterId } = this.#context
    const { deployment } = this.#request
    while (this.#followed === null) {
      const status = await readStatus(this.#context, deployment)
      if (status.kind === 'approved') return this.#verify(status.changeId)
      if (status.kind === 'unasked') await this.#propose(status)
      else {
        const { changeId, title, author } = status.change
        await this.#follow(changeId, 'Found', ` by ${author}: ${escapeLine(title)}`)
      }
    }
    const { value: change } = await client.getChange(this.#followed.changeId)
    this.#progress.seen(change)
    if (isOpen(change) && asksFor(change, clusterId, deployment)) return change
    // Check the stored value: another change may have approved the same digest, or this one may already be revoked.
    const status = await readStatus(this.#context, deployment)
    if (status.kind === 'approved') return this.#verify(status.changeId)
    const isOverruled = change.activation !== undefined || isClosedAsTwin(change)
    const objection =
      isOverruled && status.kind === 'unasked'
        ? status.objection
        : objectionFor(this.#context, change)
    throw objection === null ? this.#lapsed(change) : this.#refused(objection)
  }

  async #propose(status: Unrequested): Promise<void> {
    const { again, deployment } = this.#request
    const { objection } = status
    if (objection !== null && (again === undefined || !objection.changeId.startsWith(again))) {
      throw this.#refused(objection)
    }
    if (this.#racesLost >= racesMax) {
      const message = 'Other changes keep taking the id or the path of this deployment.'
      throw this.#failure('DEPLOYMENT_STALE', message, 'See who proposes them: countersign changes')
    }
    const changeId = changeIdFor(this.#context.clusterId, deployment, status, this.#racesLost)
    if (await proposeDeployment(this.#context, this.#request, { changeId, status })) {
      await this.#follow(changeId, 'Proposed', '.')
    } else this.#racesLost += 1
  }

  async #follow(changeId: Hex16, how: string, rest: string): Promise<void> {
    const url = `${this.#request.page ?? (await this.#pageOfNode())}/#/changes/${changeId}`
    this.#followed = { changeId, url }
    this.#progress.say(
      `${how} change ${shortId(changeId)}${rest}`,
      `Review it at ${escapeLine(url)}`,
    )
  }

  async #pageOfNode(): Promise<string> {
    const { session, client } = this.#context
    const { nodes } = await session.cluster()
    const status = await client.status().catch(() => undefined)
    const node = nodes.find(({ id }) => id === status?.nodeId) ?? nodes[0]
    return `http://${node?.status ?? ''}`
  }

  async #verify(changeId: Hex16): Promise<GateResult> {
    const { deployment, level, trust } = this.#request
    const lineage = asksForLineage(trust)
    const receipt = await this.#context.client.receipt(changeId, { level, lineage })
    const name = `The receipt of change ${shortId(changeId)}`
    const approval = approvalIn({ name, bytes: receipt }, this.#request, deployment)
    if (!this.#request.trustsOneNode) await this.#confirm({ receipt, approval })
    return { receipt, approval }
  }

  async #confirm({ receipt, approval }: GateResult): Promise<void> {
    const { session, client, signal } = this.#context
    const cluster = await session.cluster()
    const { nodes, caNow: ca } = cluster
    const reader = await session.readAs()
    const timeoutMs = session.timeoutMs()
    const dissent = await askMajority({
      approval,
      timeoutMs,
      signal,
      voters: await votersOf(client, receipt, cluster, this.#request.trust),
      addresses: [...new Set([...client.addresses, ...nodes.map((node) => node.client)])],
      dial: (address, nodeCertified) =>
        session.environment.connect({
          addresses: [address],
          ca,
          deadlineMs: timeoutMs,
          nodeCertified,
          ...reader,
        }),
    })
    if (dissent === null) return
    const objection = revocationIn(dissent.write)
    throw this.#refused({ ...objection, text: `${dissent.nodeId} says: ${objection.text}` })
  }

  #refused({ kind, changeId, text }: Objection): CountersignError {
    const next = `Running the job again does not change this. To ask the approvers again, add --again ${shortId(changeId)} --reason "..."`
    return this.#failure(objectionCodes[kind], text, next, changeId)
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
    return this.#failure('DEPLOYMENT_UNANSWERED', `${explain(error).message} (${error.code})`, next)
  }

  #interrupted(): CountersignError {
    const id = this.#followed?.changeId.slice(0, 8)
    const stays = id === undefined ? '' : ` Change ${id} is not withdrawn.`
    const next = 'Run the same command again to go on.'
    return this.#failure('CANCELLED', `Interrupted.${stays} ${next}`, next)
  }

  #failure(code: ErrorCode, message: string, next: string, about?: Hex16): CountersignError {
    const { target, digest } = this.#request.deployment
    const changeId = about ?? this.#followed?.changeId ?? null
    const url = changeId === this.#followed?.changeId ? this.#followed.url : null
    return new CountersignError(code, message, { details: { target, digest, changeId, url, next } })
  }
}
