/** Calls `worker.ts`, which is started on first use. */
import type { Failure } from '../http.js'
import { startWorker } from '../workers.js'
import type { FoundLeaves, LeafQuery } from './find-leaves.js'
import type { LogCheck, SeenCheckpoint } from './check-log.js'

type Settled<T> =
  | { readonly kind: 'ready'; readonly value: T }
  | { readonly kind: 'failed'; readonly failure: Failure }

let worker: Worker | null = null
let asked = 0
const waiting = new Map<number, (reply: Reply) => void>()

export async function callWorker<Name extends keyof Calls>(
  call: Name,
  argument: Parameters<Calls[Name]>[0],
): Promise<Settled<Awaited<ReturnType<Calls[Name]>>>> {
  worker ??= start()
  asked += 1
  const question: WorkerRequest = { number: asked, call, argument }
  const reply = await new Promise<Reply>((resolve) => {
    waiting.set(question.number, resolve)
    worker?.postMessage(question)
  })
  if (reply.kind === 'failed') {
    const { code, message } = reply
    return { kind: 'failed', failure: { code, message, retryable: true } }
  }
  return { kind: 'ready', value: reply.value as Awaited<ReturnType<Calls[Name]>> }
}

function start(): Worker {
  const started = startWorker('worker')
  started.addEventListener('message', ({ data }: MessageEvent<Reply>) => {
    waiting.get(data.number)?.(data)
    waiting.delete(data.number)
  })
  return started
}

/** The calls that the worker offers. Arguments and results are plain data. */
export interface Calls {
  /** `trust` is the text of a genesis or a policy file, or null if none is pinned. */
  check(asked: {
    readonly trust: string | null
    readonly before: SeenCheckpoint | null
  }): Promise<LogCheck>
  leaves(query: LeafQuery): Promise<FoundLeaves>
  /** Returns what is wrong with a trust file, or null if it is usable. */
  checkTrust(text: string): Promise<string | null>
}

export interface WorkerRequest {
  readonly number: number
  readonly call: keyof Calls
  readonly argument: unknown
}

export type Reply = { readonly number: number } & (
  | { readonly kind: 'ready'; readonly value: unknown }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string }
)
