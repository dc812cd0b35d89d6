/** What a node does wrong whose program the attacker has edited. dishonest-node.ts makes the edits. */
import { fileURLToPath } from 'node:url'

/** A place in the built program, and what stands there instead. */
export const edits = {
  'takes any signature': [
    /\w+\.crypto_sign_verify_detached\(signature,message,publicKey\)/,
    'true',
  ],
  // So that the attacker can speak with a detector's key, without the protocol between nodes.
  'takes detections from clients': [/attachRisk:\[`risk`\]/, 'attachRisk:[`risk`,`detect`]'],
  'lives two hours ahead': [/\bDate\.now\(\)/g, '(Date.now()+72e5)'],
} as const

export type Flaw = keyof typeof edits

export const flawsVariable = 'ATTACK_FLAWS'

/** For the process of a node. */
export function environmentWith(flaws: readonly Flaw[]): Readonly<Record<string, string>> {
  if (flaws.length === 0) return {}
  const preload = fileURLToPath(new URL('dishonest-node.js', import.meta.url))
  return {
    [flawsVariable]: JSON.stringify(flaws),
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${JSON.stringify(preload)}`.trim(),
    // The program then loads its parts with `require`, and no edited code gets into its cache.
    NODE_DISABLE_COMPILE_CACHE: '1',
  }
}
