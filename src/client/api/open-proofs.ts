import { jsonBytes, textBytes } from '../../base/text.js'
import { Proofs, toBytes } from './proofs.js'

/** Takes the genesis and the trust policy however an editor saved them. The verifier itself may load no package. */
export function openProofs(trust: ConstructorParameters<typeof Proofs>[0]): Proofs {
  const { genesis, policy } = trust
  return new Proofs({
    ...trust,
    ...(genesis !== undefined && { genesis: jsonBytes(toBytes(genesis)) }),
    ...(policy !== undefined && { policy: textBytes(toBytes(policy)) }),
  })
}
