/** Renders every part of a genesis file that has an effect, since founders agree to all of it by comparing one code. */
import type { Genesis, Person, PersonKey } from '../../core/approval/index.js'
import { describeLogin, keyKindText } from '../../domain/governance/index.js'
import { needText } from '../../domain/changes/index.js'
import { nodeCode } from '../../domain/review/index.js'
import { valueLines } from '../../domain/differences/index.js'
import { shortCode, type Json } from '../../core/signing/index.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { timeText } from '../../base/time-text.js'
import { ruleFacts } from './rule-facts.js'
import { foundingLevelOf } from '../../core/approval/index.js'

export function genesisLines(genesis: Genesis): string[] {
  const sections = [
    peopleLines(genesis),
    genesis.people.flatMap((person) => personLines(person, genesis.keys)),
    emptyGroupLines(genesis),
    ...ruleSections(genesis),
    ...genesis.schemas.map(({ name, document: { paths, schema } }) => [
      `Schema ${name}, for ${paths.join(' ')}`,
      ...valueLines(schema as Json).map((line) => `    ${line}`),
    ]),
    genesis.readers
      ? ['The cluster is private: only its members can read, and services only their scope.']
      : [],
    loginLines(genesis),
    nodeLines(genesis),
    permanentLines(genesis),
  ]
  return sections.flatMap((lines) => (lines.length === 0 ? [] : ['', ...lines]))
}

export function loginLines({ login }: Pick<Genesis, 'login'>): string[] {
  return login ? describeLogin(undefined, login).map(({ text }) => escapeLine(text)) : []
}

function peopleLines({ people, keys, groups }: Genesis): string[] {
  // Services come last: `init` adds several, and founders look for each other first.
  const isService = ({ kind }: Person): boolean => kind === 'service'
  const ordered = [...people.filter((one) => !isService(one)), ...people.filter(isService)]
  return table(
    ['PERSON', 'KIND', 'GROUPS', 'KEYS'],
    ordered.map(({ id, kind, status }) => [
      id,
      status === 'active' ? kind : `${kind}, ${status}`,
      groups.flatMap(({ name, members }) => (members.includes(id) ? [name] : [])).join(', '),
      keys.flatMap((key) => (key.person === id ? [keyText(key)] : [])).join(', '),
    ]),
  )
}

/** Omits the uses if they are the default for a human. */
function keyText({ keyId, uses }: PersonKey): string {
  const isUsual = uses.join() === 'approve,propose'
  return isUsual ? shortCode(keyId) : `${shortCode(keyId)} (${uses.join(', ')})`
}

/** Lists the details of a person that the table has no column for. */
export function personLines(person: Person, keys: readonly PersonKey[]): string[] {
  const { id, displayName, kind, sponsor, scope, quota, node, accounts } = person
  const facts = [
    displayName.toLowerCase() !== id && kind !== 'service' && `named "${escapeLine(displayName)}"`,
    accounts && `has the accounts ${accounts.map(escapeLine).join(', ')}`,
    sponsor && `sponsored by ${sponsor}`,
    kind === 'agent' && `may propose on ${scope?.join(' ') ?? 'no path'}`,
    quota && `at most ${quota.open} open changes, and ${quota.perDay} a day`,
    node && `runs beside ${node}`,
    ...keys.map((key) => key.person === id && authenticatorText(key)),
  ].filter((fact) => typeof fact === 'string')
  return facts.length === 0 ? [] : [`${id}: ${facts.join('; ')}`]
}

function authenticatorText(key: PersonKey): string | undefined {
  if (key.authenticator === undefined) return undefined
  const { rpId, origins = [] } = key.authenticator
  const places = [rpId, ...origins].map(escapeLine).join(', ')
  return `${shortCode(key.keyId)} is a ${keyKindText(key) ?? ''}, for ${places}`
}

function emptyGroupLines({ groups }: Genesis): string[] {
  const names = groups.filter(({ members }) => members.length === 0).map(({ name }) => name)
  return names.length === 0 ? [] : [`Groups without members: ${names.join(', ')}`]
}

function ruleSections({ policies, groups }: Genesis): string[][] {
  const rules = policies.flatMap(({ name, document }) =>
    document.rules.map((rule) => ({ name: `${name}/${rule.id}`, rule })),
  )
  return [
    table(
      ['PATHS', 'APPROVALS', 'POLICY'],
      rules.map(({ name, rule }) => {
        const kind = rule.kind === undefined || rule.kind === 'ordinary' ? '' : ` (${rule.kind})`
        return [rule.paths.join(' '), `${needText(rule, undefined)}${kind}`, name]
      }),
    ),
    ...rules.map(({ name, rule }) => [
      `Rule ${name}`,
      ...ruleFacts(rule, groups).map(([fact, text]) => `  ${fact.padEnd(11)} ${text}`),
    ]),
  ]
}

function nodeLines({ nodes }: Genesis): string[] {
  const rows = table(
    ['NODE', 'ADDRESS', 'ROLE', 'OWNER', 'FINGERPRINT'],
    nodes.map((node) => [
      node.id,
      escapeLine(node.address),
      node.role,
      escapeLine(node.owner),
      nodeCode(node),
    ]),
  )
  return [...rows, "OWNER is only a label. A node's keys are on the machine that made them."]
}

function permanentLines(genesis: Genesis): string[] {
  const {
    floor: minimum,
    coolOff,
    defaults,
    lifeMax,
    riskTimeout,
    agreementWindow,
    limits,
  } = genesis
  return [
    `Founded ${timeText(genesis.createdAt)}, at feature level ${foundingLevelOf(genesis)}. No change can alter the following.`,
    `Minimum approvals under any policy: ${minimum.config} for configuration, ${minimum.sys} under /sys/, 1 for an emergency.`,
    minimum.lowRisk.length === 0
      ? 'No path is marked lowRisk.'
      : `One approval can be enough for a human's change to these paths (lowRisk): ${minimum.lowRisk.join(' ')}`,
    ...(minimum.lowRiskPipelines === 'allow'
      ? [
          "A standing approval can let a pipeline's change to those paths through with one approval (lowRiskPipelines).",
        ]
      : []),
    `A key that is added later can approve after ${coolOff}.`,
    `Unless a rule sets other times, a change has ${defaults.open} to collect approvals and ${defaults.use} to activate. It ends after ${lifeMax} at most.`,
    `Without a risk report after ${riskTimeout}, the top tier applies. Detectors must agree within ${agreementWindow}.`,
    `At most ${limits.openChanges} open changes, ${limits.openChangesPerPerson} per person, and ${limits.revisionsPerChange} revisions of a change.`,
  ]
}
