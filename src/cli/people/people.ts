import type { Command } from 'commander'
import { isTrialKey, type Person, type PersonKey } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { keyKindText } from '../../domain/governance/index.js'
import type { KeyStanding } from '../../domain/queries/index.js'
import { shownKeyState } from '../../tasks/people/index.js'
import type { OpenSession } from '../command-module.js'
import { table } from '../columns.js'
import { escapeLine, type Style } from '../terminal-text.js'
import { readGovernance, type Governance } from '../../client/changes/governed-documents.js'
import { plainJson } from '../present/plain-json.js'
import { timeText } from '../../base/time-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (options: { readonly local?: true }) => {
      const session = open()
      const { output } = session
      const { genesis } = await session.cluster()
      const found = await readGovernance(await session.client(), genesis, {
        local: options.local === true,
      })
      output.result(
        {
          people: found.people.map((person) => ({
            ...person,
            groups: groupsOf(found, person),
            keys: plainJson(
              keysOf(found, person).map((key) => ({ ...key, ...found.standings.get(key.keyId) })),
            ),
          })),
          groups: plainJson(found.groups),
          revision: found.revision,
        },
        () => humanLines(found, output.style),
      )
    })
}

function humanLines(found: Governance, style: Style): string[] {
  const people = found.people.filter(({ kind }) => kind !== 'service')
  const services = found.people.filter(({ kind }) => kind === 'service')
  const statusOf = ({ status }: Person): string =>
    status === 'active' ? style.green(status) : style.yellow(status)
  // Each additional key gets its own row.
  const rowsOf = (person: Person, before: readonly string[], ...after: string[]): string[][] => {
    const [first = style.yellow('no key'), ...others] = keysOf(found, person).map((key) =>
      keyText(key, person, found.standings.get(key.keyId), style),
    )
    return [[...before, first, ...after], ...others.map((key) => [...before.map(() => ''), key])]
  }
  const peopleRows = people.flatMap((person) =>
    rowsOf(person, [
      escapeLine(person.id),
      person.kind,
      statusOf(person),
      groupsOf(found, person).map(escapeLine).join(',') || '-',
    ]),
  )
  const serviceRows = services.flatMap((service) =>
    rowsOf(service, [escapeLine(service.id), statusOf(service)], remark(service)),
  )
  const remarkRows = people
    .map((person) => [escapeLine(person.id), remark(person)])
    .filter(([, text]) => text !== '')
  const groupRows = found.groups.map((group) => [
    escapeLine(group.name),
    group.members.map(escapeLine).join(', ') || '-',
    escapeLine(group.purpose),
  ])
  return [
    table(['PERSON', 'KIND', 'STATUS', 'GROUPS', 'KEYS'], peopleRows),
    table(['PERSON', 'DETAILS'], remarkRows),
    table(['SERVICE', 'STATUS', 'KEYS', 'DETAILS'], serviceRows),
    table(['GROUP', 'MEMBERS', 'PURPOSE'], groupRows),
  ]
    .filter((lines) => lines.length > 0)
    .flatMap((lines, at) => (at === 0 ? lines : ['', ...lines]))
}

function keyText(
  key: PersonKey,
  owner: Person,
  standing: KeyStanding | undefined,
  style: Style,
): string {
  const kind = isTrialKey(key, owner) ? 'trial key' : keyKindText(key)
  const text = `${shortId(key.keyId)} (${key.uses.join(', ')}${kind === undefined ? '' : `; ${kind}`})`
  const state = shownKeyState(key, owner, standing)
  if (state === 'revoked') return style.dim(`${text} revoked`)
  if (state === 'pending') return `${text} ${style.yellow('pending: waits for `key ack`')}`
  if (state === 'active') return text
  const countsFrom = standing?.countsFrom
  const when = countsFrom === undefined ? 'after its cool-off' : `from ${timeText(countsFrom)}`
  return `${text} ${style.yellow(`can approve ${when}`)}`
}

function remark(person: Person): string {
  const parts: string[] = []
  if (person.displayName.toLowerCase() !== person.id) parts.push(escapeLine(person.displayName))
  if (person.accounts !== undefined) parts.push(person.accounts.map(escapeLine).join(', '))
  if (person.sponsor !== undefined) parts.push(`sponsor ${escapeLine(person.sponsor)}`)
  if (person.scope !== undefined) parts.push(`scope ${person.scope.map(escapeLine).join(', ')}`)
  return parts.join('; ')
}

function groupsOf(found: Governance, person: Person): string[] {
  return found.groups.filter(({ members }) => members.includes(person.id)).map(({ name }) => name)
}

function keysOf(found: Governance, person: Person): PersonKey[] {
  return found.keys.filter((key) => key.person === person.id)
}
