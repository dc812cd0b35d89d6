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

export function startWorker(name: (typeof names)[number]): Worker {
  return new Worker(policy.createScriptURL(name), { type: 'module' })
}
