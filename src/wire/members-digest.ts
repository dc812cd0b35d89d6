import { sha256Hex } from '../core/signing/index.js'

/** Returns `members_digest` of config.proto. */
export function digestOfMembers(
  members: readonly { readonly id: string; readonly client: string }[],
): string {
  const lines = members.map(({ id, client }) => `${id} ${client}\n`)
  return sha256Hex(new TextEncoder().encode(lines.sort().join(''))).slice(0, 16)
}
