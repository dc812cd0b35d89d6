/** Warns signers of a schema that checks nothing, and of what a higher feature level does to the existing ones. */
import {
  everyMember,
  asDocument,
  featureLevelPath,
  predates,
  fileGlobsOf,
  type ProposeBody,
} from '../../../core/approval/index.js'
import { overlapsSome, restrictionsAgainst } from '../../../core/approval/read-rights.js'
import { warnOfIdleParts } from '../../governance/index.js'
import { activeGlobsOf, schemasFolder } from '../../../core/state-machine/files/find-files.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import type { State } from '../../../core/state-machine/state/state.js'

/** The paths that one view of a change looks at. Each glob gets an equal share. */
const pathsMax = 8000

export function warnOfSchemas(state: State, { ops, person }: ProposeBody): readonly string[] {
  const { governance } = state
  return ops.flatMap((op) => {
    if (!('value' in op)) return []
    if (op.path === featureLevelPath) return warnOfRaise(state, Number(op.value))
    if (!op.path.startsWith(schemasFolder)) return []
    const document = asDocument('schema', op.value)
    const restrictions = restrictionsAgainst(governance, everyMember)
    const hidden = restrictionsAgainst(governance, person)
    // Below the level at which such an author is refused, the warning would tell them which paths exist.
    const paths = document.paths.filter((glob) => !overlapsSome(hidden, glob))
    return warnOfIdleParts(
      { ...document, paths },
      {
        pathsFrom: (start) => state.writeIndex.paths(start),
        valueAt: (path) => valueIn(state.entries.get(path)?.content),
        isRestricted: (glob) => overlapsSome(restrictions, `${glob}/**`),
        pathsMax: pathsMax / ops.length / document.paths.length,
      },
    ).map((text) => `The schema ${op.path.slice(schemasFolder.length)} ${text}`)
  })
}

function warnOfRaise(state: State, level: number): readonly string[] {
  const bringsFiles = predates(state.governance, 'fileSchemas') && !predates(level, 'fileSchemas')
  if (!bringsFiles) return []
  const names = [...state.governance.schemas]
    .filter(
      ([name, document]) =>
        activeGlobsOf(state, name, document).length < fileGlobsOf(document).length,
    )
    .map(([name]) => name)
  if (names.length === 0) return []
  return [
    `The wildcards of these schemas will still match only single values: ${names.join(', ')}. To have one check imported files too, propose any edit of it afterwards, such as a description.`,
  ]
}
