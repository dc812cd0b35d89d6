import type { Command } from 'commander'
import { newGroup, planGroups } from '../../tasks/people/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { proposeIdentity, type IdentityPlan } from './propose-identity.js'
import { findPerson, groupNamed } from './find-person.js'
import { addTextOptions, gather, type TextOptions } from '../shared-options.js'

type Moves = Readonly<Record<'join' | 'leave' | 'create', readonly string[]>>

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command
      .argument('[person...]', 'id or full name')
      .option('--join <group>', 'a group to join; repeatable', gather)
      .option('--leave <group>', 'a group to leave; repeatable', gather)
      .option('--create <group>', 'a new group, with these people or empty; repeatable', gather),
  ).action(async (people: readonly string[], options: TextOptions & Partial<Moves>) => {
    const session = open()
    const join = [...new Set(options.join)]
    const leave = [...new Set(options.leave)]
    const create = [...new Set(options.create)]
    const both = join.find((name) => leave.includes(name))
    if (both !== undefined)
      throw usage(`${both} is in both --join and --leave.`, 'Use only one of them.')
    if (join.length + leave.length + create.length === 0) {
      throw usage(
        'The group is missing.',
        'Add --join <group>, --leave <group> or --create <group>. `countersign people` lists the groups.',
      )
    }
    if (people.length === 0 && join.length + leave.length > 0) throw usage('The person is missing.')
    const moves = { join: join.filter((name) => !create.includes(name)), leave, create }
    await proposeIdentity(session, options, (found) => planOf(found, people, moves))
  })
}

function planOf(found: Governance, people: readonly string[], moves: Moves): IdentityPlan {
  const { join, leave, create } = moves
  const ids = [...new Set(people.map((text) => memberId(found, text)))]
  const created = create.map((name) => newGroup(found, name))
  const joined = join.map((name) => groupNamed(found, name, ids))
  const left = leave.map((name) => groupNamed(found, name))
  for (const id of ids) {
    const already = joined.find(({ members }) => members.includes(id))
    if (already !== undefined) throw badInput(`${id} is already in ${already.name}.`)
    const stranger = left.find(({ members }) => !members.includes(id))
    if (stranger !== undefined) throw badInput(`${id} is not in ${stranger.name}.`)
  }
  return {
    ...planGroups(found, ids, { joined, left, created }),
    json: { person: ids[0] ?? null, people: ids, joined: join, left: leave, created: create },
  }
}

function memberId(found: Governance, text: string): string {
  const { id, status } = findPerson(found, text)
  if (status !== 'removed') return id
  throw badInput(`${id} was removed.`, 'Add them again with a new id: `countersign invite`.')
}
