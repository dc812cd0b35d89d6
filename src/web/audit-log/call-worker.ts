/** Calls `worker.ts`, which is started on first use. */
import type { Settled } from '../http.js'
import { connectWorker } from '../workers.js'
import type { FoundLeaves, LeafQuery } from './find-leaves.js'
import type { ServedLogCheck, SeenCheckpoint } from './check-log.js'

const ask = connectWorker('worker')

export async function callWorker<Name extends keyof Calls>(
  call: Name,
  argument: Parameters<Calls[Name]>[0],
): Promise<Settled<Awaited<ReturnType<Calls[Name]>>>> {
  const reply = (await ask({ call, argument })) as WorkerReply
  if (reply.kind === 'failed') {
    const { code, message } = reply
    return { kind: 'failed', failure: { code, message, retryable: true } }
  }
  return { kind: 'ready', value: reply.value as Awaited<ReturnType<Calls[Name]>> }
}

/** The calls that the worker offers. Arguments and results are plain data. */
export interface Calls {
  /** `trust` is the text of a genesis or a policy file, or null if none is pinned. */
  check(asked: {
    readonly trust: string | null
    readonly before: SeenCheckpoint | null
    readonly token: string | null
  }): Promise<ServedLogCheck>
  leaves(query: LeafQuery): Promise<FoundLeaves>
  /** Returns what is wrong with a trust file, or null if it is usable. */
  checkTrust(text: string): Promise<string | null>
}

export interface WorkerRequest {
  readonly number: number
  readonly call: keyof Calls
  readonly argument: unknown
}

export type WorkerReply = { readonly number: number } & (
  | { readonly kind: 'ready'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
)
