/** The handshake of a simulated stream. Each end verifies the other as the real transport does. */
import type { CountersignError } from '../../../../src/base/errors.js'
import type { KnownMembers, PeerHello } from '../../../../src/server/node/ports/index.js'
import {
  certificateName,
  identifyPeer,
} from '../../../../src/server/node/transport/peer-identity.js'

export interface Party {
  readonly hello: PeerHello
  readonly known: () => KnownMembers
}

export interface Refusal {
  readonly by: 'caller' | 'called'
  readonly error: CountersignError
}

/** Returns the refusal, or null if both ends accept. The accepting side checks first. */
export function handshake(caller: Party, called: Party): Refusal | null {
  const incoming = checkPeer(called, caller.hello, null)
  if (incoming !== null) return { by: 'called', error: incoming }
  const outgoing = checkPeer(caller, called.hello, called.hello.nodeId)
  return outgoing === null ? null : { by: 'caller', error: outgoing }
}

/** `dialled` is the node that the checking side called, or null for an incoming connection. */
function checkPeer(
  checker: Party,
  hello: PeerHello,
  dialled: string | null,
): CountersignError | null {
  const { members, removed, anyone } = checker.known()
  const { clusterId } = checker.hello
  const expected = members.find(({ id }) => id === dialled) ?? null
  const identified = identifyPeer({ clusterId, peers: members, removed, anyone }, expected, {
    hello,
    certificateNames: [certificateName(hello.nodeId)],
  })
  return identified.kind === 'refused' ? identified.error : null
}
