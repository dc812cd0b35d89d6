import type { Command } from 'commander'
import { failure } from '../../base/failures.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import type { EntryView } from '../../domain/queries/index.js'
import { plainJson } from '../present/plain-json.js'
import { printedPolicy } from './printed-policy.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[name]', 'the policy to show (default: all)')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .addHelpText('after', `\n${howToChange('NAME')}`)
    .action(async (given: string | undefined, options: { readonly local?: true }) => {
      // Reviews name a policy by its path, and a rule as POLICY/RULE.
      const name = given?.replace(/^\/sys\/policies\//, '').replace(/(?<=^[^/]+)\/.*/, '')
      const { output, client } = open()
      const { value, revision } = await (
        await client()
      ).list('/sys/policies/', { local: options.local === true })
      const matching = value.filter(({ path }) => name === undefined || nameOf(path) === name)
      if (name !== undefined && matching.length === 0) {
        const known = value.map(({ path }) => nameOf(path)).join(', ')
        throw failure('UNKNOWN_PATH', `There is no policy ${name}.`, `Active policies: ${known}.`)
      }
      output.result(
        {
          policies: matching.map((entry) => ({
            name: nameOf(entry.path),
            modRevision: entry.modRevision,
            document: entry.content.kind === 'value' ? entry.content.value : null,
          })),
          revision,
        },
        () =>
          matching.flatMap((entry, index) => [...(index === 0 ? [] : ['---']), ...lines(entry)]),
      )
      output.note(howToChange(escapeLine(name ?? 'NAME')))
    })
}

function lines({ path, modRevision, content }: EntryView): string[] {
  const document = content.kind === 'value' ? content.value : plainJson(content)
  return printedPolicy(nameOf(path), modRevision, document)
}

function howToChange(name: string): string {
  return `To change a rule: \`countersign policy show ${name} > ${name}.yaml\`, edit the file, then \`countersign policy check ${name}.yaml\`.`
}

function nameOf(path: string): string {
  return path.slice('/sys/policies/'.length)
}
