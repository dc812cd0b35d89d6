import type { Command } from 'commander'
import { decodeGenesis, type Genesis } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortCode } from '../../signing/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { needText } from '../../client/review/index.js'
import { readJsonBytes } from '../documents/read-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[file]', 'a genesis.json (default: the one in the cluster folder)')
    .addHelpText('after', remarks)
    .action(async (file: string | undefined) => {
      const { output, cluster, resolve } = open()
      const bytes =
        file === undefined ? (await cluster()).genesisBytes : await readJsonBytes(resolve(file))
      const decoded = decodeGenesis(bytes)
      if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
      const { genesis, clusterId } = decoded
      const code = shortCode(clusterId)
      output.result({ shortCode: code, clusterId, genesis }, () => [
        `short code  ${output.style.bold(code)}`,
        `cluster     ${genesis.name} (${clusterId})`,
        '',
        ...linesOf(genesis),
      ])
      output.note('', 'Compare the short code with the others. The same code means the same file.')
    })
}

const remarks = `
Works offline. Before you trust the cluster, compare the short code with the
others, by phone or in person. All people, keys and rules derive from this file.`

function linesOf(genesis: Genesis): string[] {
  const { people, keys, groups, policies, nodes, floor, coolOff } = genesis
  const persons = people.filter(({ kind }) => kind !== 'service')
  return [
    ...table(
      ['PERSON', 'KIND', 'GROUPS', 'KEYS'],
      persons.map(({ id, kind }) => [
        id,
        kind,
        groups.flatMap(({ name, members }) => (members.includes(id) ? [name] : [])).join(', '),
        keys.flatMap(({ person, keyId }) => (person === id ? [shortCode(keyId)] : [])).join(', '),
      ]),
    ),
    '',
    ...table(
      ['PATHS', 'APPROVALS', 'POLICY'],
      policies.flatMap(({ name, document }) =>
        document.rules.map((rule) => [
          rule.paths.join(' '),
          needText(rule, undefined),
          `${name}/${rule.id}`,
        ]),
      ),
    ),
    '',
    ...table(
      ['NODE', 'ADDRESS'],
      nodes.map(({ id, address }) => [id, address]),
    ),
    '',
    `Minimum approvals under any policy: ${String(floor.config)} for configuration, ${String(floor.sys)} under /sys/.`,
    `A key that is added later can approve after ${escapeLine(coolOff)}.`,
  ]
}
