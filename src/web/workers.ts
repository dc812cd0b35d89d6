/** Starts the page's workers. Under Trusted Types this is the only place where a string can become a script. */
import { addressOf } from './addresses.js'

const names = ['judge', 'worker'] as const

interface ScriptPolicy {
  createScriptURL(name: string): string
}

/** The part of Trusted Types that is used; TypeScript has no types for it. */
interface WithTrustedTypes {
  readonly trustedTypes?: { createPolicy(name: string, rules: ScriptPolicy): ScriptPolicy }
}

const rules: ScriptPolicy = {
  createScriptURL(name) {
    if (!names.some((known) => known === name)) throw new Error(`There is no worker ${name}.`)
    return addressOf(`/page/${name}.js`)
  },
}

// The Content-Security-Policy allows only this policy name, and it can be created only once.
const policy =
  (globalThis as WithTrustedTypes).trustedTypes?.createPolicy('countersign-workers', rules) ?? rules

interface Connected {
  /** Sends a request to the worker, and waits for its reply. */
  (request: object): Promise<unknown>
  /** Loads the worker ahead of its first request. */
  readonly start: () => void
}

export function connectWorker(name: (typeof names)[number]): Connected {
  const waiting = new Map<number, (reply: unknown) => void>()
  let worker: Worker | undefined
  let asked = 0
  const start = (): Worker => {
    const started = new Worker(policy.createScriptURL(name), { type: 'module' })
    started.addEventListener('message', ({ data }: MessageEvent<{ readonly number: number }>) => {
      waiting.get(data.number)?.(data)
      waiting.delete(data.number)
    })
    return started
  }
  const ask = (request: object): Promise<unknown> => {
    worker ??= start()
    asked += 1
    worker.postMessage({ ...request, number: asked })
    return new Promise((resolve) => waiting.set(asked, resolve))
  }
  return Object.assign(ask, { start: () => void (worker ??= start()) })
}
