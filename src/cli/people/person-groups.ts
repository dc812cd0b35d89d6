import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { proposeIdentity, withMember, withoutMember } from './propose-identity.js'
import { findPerson, groupNamed } from './find-person.js'
import { addTextOptions, gather, type TextOptions } from '../shared-options.js'

interface Options extends TextOptions {
  readonly join?: readonly string[]
  readonly leave?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command
      .argument('<person>', 'id or full name')
      .option('--join <group>', 'a group to join; repeatable', gather)
      .option('--leave <group>', 'a group to leave; repeatable', gather),
  ).action(async (text: string, options: Options) => {
    const session = open()
    const join = [...new Set(options.join)]
    const leave = [...new Set(options.leave)]
    const both = join.find((name) => leave.includes(name))
    if (both !== undefined)
      throw usage(`${both} is in both --join and --leave.`, 'Use only one of them.')
    if (join.length + leave.length === 0) {
      throw usage(
        'The group is missing.',
        'Add --join <group> or --leave <group>. `countersign people` lists the groups.',
      )
    }
    await proposeIdentity(session, options, (found) => {
      const person = findPerson(found, text)
      const { id } = person
      if (person.status === 'removed') {
        throw badInput(
          `${id} was removed.`,
          'Add them again with a new id: `countersign person add`.',
        )
      }
      const joined = join.map((name) => groupNamed(found, name))
      const left = leave.map((name) => groupNamed(found, name))
      const already = joined.find(({ members }) => members.includes(id))
      if (already !== undefined) throw badInput(`${id} is already in ${already.name}.`)
      const stranger = left.find(({ members }) => !members.includes(id))
      if (stranger !== undefined) throw badInput(`${id} is not in ${stranger.name}.`)
      const parts = [
        ...(join.length === 0 ? [] : [`joins ${join.join(', ')}`]),
        ...(leave.length === 0 ? [] : [`leaves ${leave.join(', ')}`]),
      ]
      return {
        ops: [
          ...joined.map((group) => withMember(group, id)),
          ...left.map((group) => withoutMember(group, id)),
        ],
        title: `${id} ${parts.join(' and ')}`,
        json: { person: id, joined: join, left: leave },
      }
    })
  })
}
