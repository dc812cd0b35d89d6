/** Says what an auditor may miss in a complete list. The files cannot, because released builds must derive the same ones. */
import { deploymentsPrefix } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import type { CheckedEvidence } from './check-proof.js'
import { evidenceFiles } from './proof-format.js'

interface Omitted {
  /** The writes of deployments outside the prefix. */
  readonly deployments: number
  /** The rows whose difference is shortened. */
  readonly differences: number
}

/** The marks that `differenceLine` leaves where it cuts. */
const shortened = / and \d+ more$|\.\.\.|…|\(large value\)/

export function omittedFrom({ outside, rows }: CheckedEvidence): Omitted {
  return {
    deployments: outside.deployments,
    differences: rows.filter(({ difference }) => shortened.test(difference)).length,
  }
}

export function omissionTexts(evidence: CheckedEvidence): readonly string[] {
  const { deployments, differences } = omittedFrom(evidence)
  return [
    deployments > 0 &&
      `This prefix leaves out ${counted(deployments, 'write')} of deployments in the period. To list deployments, export again with --prefix ${deploymentsPrefix}, or with / for everything.`,
    differences > 0 &&
      `The list sums up the difference in ${counted(differences, 'row')}. The whole values are in ${evidenceFiles.differences}.`,
  ].filter((text) => text !== false)
}
