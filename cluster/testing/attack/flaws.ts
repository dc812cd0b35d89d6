/** The misbehaviours that an attacker can edit into a node's program. dishonest-node.ts applies the edits. */
import { fileURLToPath } from 'node:url'

/** For each flaw, a pattern in the bundled program and its replacement. */
export const edits = {
  'takes any signature': [
    /\blibrary\.crypto_sign_verify_detached\(signature,message,publicKey\)/,
    'true',
  ],
  // Lets the attacker submit detections through the client port, without speaking the peer protocol.
  'takes detections from clients': [/attachRisk:\[`risk`\]/, 'attachRisk:[`risk`,`detect`]'],
  'lives two hours ahead': [/\bDate\.now\(\)/g, '(Date.now()+72e5)'],
} as const

export type Flaw = keyof typeof edits

export const flawsVariable = 'ATTACK_FLAWS'

/** Returns the environment variables that give a node these flaws. */
export function environmentWith(flaws: readonly Flaw[]): Readonly<Record<string, string>> {
  if (flaws.length === 0) return {}
  const preload = fileURLToPath(new URL('dishonest-node.js', import.meta.url))
  return {
    [flawsVariable]: JSON.stringify(flaws),
    NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --import=${JSON.stringify(preload)}`.trim(),
    // This makes the program load its parts with `require`, and keeps edited code out of its code cache.
    NODE_DISABLE_COMPILE_CACHE: '1',
  }
}
