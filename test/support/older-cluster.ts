/** Makes the cluster that an earlier release would have founded. `init` itself knows only the newest feature level. */
import { existsSync } from 'node:fs'
import { readdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import {
  decodeGenesis,
  featureLevelMax,
  predates,
  reportersGroup,
  type Genesis,
  type Rule,
} from '../../src/core/approval/index.js'
import { asJson, encodeCanonical } from '../../src/core/signing/index.js'
import { exampleKeys } from '../../src/server/node/config/index.js'
import { initialiseDataDirectory } from '../../src/server/storage/index.js'
import { reporterId } from '../../src/tasks/provisioning/index.js'

/** With `isUnstated`, the genesis says 16 and has its level in the nodes' owner, as 0.5 and 0.6 wrote that of a public cluster. */
export async function lowerLevel(
  directory: string,
  level: number,
  { isUnstated = false } = {},
): Promise<void> {
  if (level === featureLevelMax) return
  await editGenesis(directory, (founded) => {
    const older = olderGenesis(founded, level)
    return isUnstated ? withUnstatedLevel(older) : older
  })
}

/** Rewrites the folder that `init` has just written. No node may have run from it. */
export async function editGenesis(
  directory: string,
  edit: (founded: Genesis) => Genesis,
): Promise<void> {
  const at = (...names: readonly string[]): string => path.join(directory, ...names)
  const founded = JSON.parse(await readFile(at('genesis.json'), 'utf8')) as Genesis
  const bytes = encodeCanonical(asJson(edit(founded)))
  const decoded = decodeGenesis(bytes)
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  const { clusterId, genesis } = decoded
  const file = JSON.parse(await readFile(at('cluster.json'), 'utf8')) as object
  await writeFile(at('cluster.json'), JSON.stringify({ ...file, clusterId }, null, 2))
  await writeFile(at('genesis.json'), bytes)
  if (!genesis.people.some(({ id }) => id === reporterId))
    await rm(at('reporter.key.pem'), { force: true })
  const folders = await readdir(at('nodes'))
  for (const { id, incarnation } of genesis.nodes.filter(({ id }) => folders.includes(id))) {
    await writeFile(at('nodes', id, 'genesis.json'), bytes)
    const data = at('nodes', id, 'data')
    await rm(data, { recursive: true })
    await initialiseDataDirectory({ directory: data, clusterId, nodeId: id, incarnation })
    const mark = at('nodes', id, exampleKeys.folder, exampleKeys.clusterIdFile)
    if (existsSync(mark)) await writeFile(mark, `${clusterId}\n`)
  }
}

export function olderGenesis(genesis: Genesis, level: number): Genesis {
  if (level === featureLevelMax) return genesis
  const { people, policies, floor: minimum } = genesis
  const older = {
    ...genesis,
    featureLevel: level,
    people: predates(level, 'safeguards') ? people.map((one) => without(one, 'accounts')) : people,
    policies: policies
      .filter(
        ({ document }) => !(predates(level, 'emergencies') && document.rules.some(isEmergency)),
      )
      .map(({ name, document }) => ({
        name,
        document: { ...document, rules: document.rules.map((rule) => olderRule(rule, level)) },
      })),
    floor: predates(level, 'standingApprovals') ? without(minimum, 'lowRiskPipelines') : minimum,
  }
  const rules = older.policies.flatMap(({ document }) => document.rules)
  return rules.some(({ bake }) => bake?.reports !== undefined) ? older : withoutReporter(older)
}

function withUnstatedLevel(genesis: Genesis): Genesis {
  const owner = `founder at level ${genesis.featureLevel}`
  return { ...genesis, featureLevel: 16, nodes: genesis.nodes.map((one) => ({ ...one, owner })) }
}

const isEmergency = ({ kind }: Rule): boolean => kind === 'emergency'

/** Only rules with stages took reports. Before those, only deployments had a rollback. */
function olderRule(rule: Rule, level: number): Rule {
  const { bake, stages, paths } = rule
  if (!predates(level, 'unitReports'))
    return bake && !stages ? { ...rule, bake: without(bake, 'reports') } : rule
  const plain = without(rule, 'secrets')
  if (bake?.overlap === undefined) return plain
  if (!paths.includes('/deployments/**')) return without(plain, 'bake', 'rollback', 'stages')
  const by = [{ count: 1, group: 'operators' }]
  return { ...plain, bake: { for: bake.for }, rollback: { plan: 'inverse', by } }
}

function withoutReporter(genesis: Genesis): Genesis {
  return {
    ...genesis,
    people: genesis.people.filter(({ id }) => id !== reporterId),
    keys: genesis.keys.filter(({ person }) => person !== reporterId),
    groups: genesis.groups.filter(({ name }) => name !== reportersGroup),
  }
}

function without<T extends object>(fields: T, ...names: readonly (keyof T)[]): T {
  const kept = Object.entries(fields).filter(([name]) => !names.includes(name as keyof T))
  return Object.fromEntries(kept) as T
}
