import type { Command } from 'commander'
import { stringify } from 'yaml'
import type { OpenSession } from '../command-module.js'
import { escapeLine, escapeLines } from '../terminal-text.js'
import { CountersignError } from '../../base/errors.js'
import type { EntryView } from '../../queries/index.js'
import type { Json } from '../../signing/index.js'
import { plainJson } from '../present/plain-json.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[name]', 'the policy to show (default: all)')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .addHelpText('after', '\nTo change a policy, edit the output and propose it with --set-file.')
    .action(async (name: string | undefined, options: { readonly local?: true }) => {
      const { output, client } = open()
      const { value, revision } = await (
        await client()
      ).list('/sys/policies/', { local: options.local === true })
      const matching = value.filter(({ path }) => name === undefined || nameOf(path) === name)
      if (name !== undefined && matching.length === 0) {
        const known = value.map(({ path }) => nameOf(path)).join(', ')
        throw new CountersignError('UNKNOWN_PATH', `There is no policy ${name}.`, {
          details: { next: `Active policies: ${known}.` },
        })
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
    })
}

function lines(entry: EntryView): string[] {
  const document = entry.content.kind === 'value' ? entry.content.value : plainJson(entry.content)
  const text = stringify(asWritten(document), { version: '1.2', schema: 'core', lineWidth: 100 })
  return [
    `# ${escapeLine(entry.path)}, index ${entry.modRevision}`,
    ...escapeLines(text).trimEnd().split('\n'),
  ]
}

/** Sorts fields into the order in which people write them. A stored document has them sorted by name. */
function asWritten(document: Json): Json {
  if (Array.isArray(document)) return (document as readonly Json[]).map(asWritten)
  if (typeof document !== 'object' || document === null) return document
  const place = (name: string): number => {
    const index = fieldOrder.indexOf(name)
    return index < 0 ? fieldOrder.length : index
  }
  return Object.fromEntries(
    Object.entries(document)
      .sort(([a], [b]) => place(a) - place(b))
      .map(([name, value]) => [name, asWritten(value)]),
  )
}

const fieldOrder: readonly string[] = [
  ...['format', 'rules', 'id', 'note', 'kind', 'paths', 'propose', 'groups', 'agents'],
  ...[
    'count',
    'group',
    'need',
    'medium',
    'high',
    'risk',
    'veto',
    'distinct',
    'keys',
    'days',
    'from',
    'to',
  ],
  ...['windows', 'open', 'use', 'weakeningDelay', 'for', 'watch', 'bake', 'plan', 'by', 'freeze'],
  ...['rollback', 'ttl', 'within', 'else', 'ratify'],
]

function nameOf(path: string): string {
  return path.slice('/sys/policies/'.length)
}
