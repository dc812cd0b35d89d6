import type { Command } from 'commander'
import { asDocument } from '../../core/approval/index.js'
import { composeSamples, signAsync, type CountersignClient } from '../../client/api/index.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'
import { askEach } from '../nodes/ask-every-node.js'
import { escapeLine } from '../terminal-text.js'
import { badInput, usage } from '../../base/failures.js'
import { failureJson } from '../output.js'
import { RenamedOption } from '../renamed-option.js'

interface Options {
  readonly source?: string
  readonly unit?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<name=value...>', 'metrics and their current values')
    .option('--source <id>', 'the source to post to (default: the one that lists you in posters)')
    .addOption(
      new RenamedOption(
        '--replica <name>',
        'unit',
        'the process or host that was measured, if the source has replicas',
      ),
    )
    .action(async (given: readonly string[], { source, unit }: Options) => {
      const session = open()
      const { signer } = await session.signer()
      const author = await session.author()
      const { person } = author
      const client = await session.client()
      const at = session.environment.wallMs()
      const samples = await Promise.all(
        given.map(async (text) => {
          const { signal, value } = parse(text)
          const from = source ?? (await sourceFor(client, signal, person))
          return { signal, source: from, at, value, ...(unit !== undefined && { unit }) }
        }),
      )
      const body = { ...author, samples }
      const message = await signAsync(composeSamples(body), signer)
      const answers = await askEach(client, (address) => client.postSamples(address, message))
      const failed = answers.flatMap(({ address, error }) => (error ? [{ address, error }] : []))
      const [first] = failed
      if (first !== undefined && failed.length === answers.length) throw first.error
      const taken = answers.filter(({ answer }) => answer?.every((word) => word === 'taken'))
      session.output.result(
        {
          samples,
          nodes: answers.map(({ address, answer: outcomes, error }) => ({
            address,
            ...(error === undefined ? { outcomes: [...outcomes] } : { error: failureJson(error) }),
          })),
        },
        () => [`accepted by ${taken.length} of ${answers.length} nodes`],
      )
      for (const { address, answer: outcomes, error } of answers) {
        const why = error === undefined ? reasonsOf(outcomes) : error.message
        if (why !== '') session.output.warn(`${escapeLine(address)}: ${escapeLine(why)}`)
      }
    })
}

function parse(text: string): { readonly signal: string; readonly value: number } {
  const equals = text.indexOf('=')
  const value = text.slice(equals + 1).trim()
  if (equals > 0 && value !== '' && Number.isFinite(Number(value))) {
    return { signal: text.slice(0, equals), value: Number(value) }
  }
  throw usage(`"${text}" is not in the form name=number, such as error-rate=0.5.`)
}

async function sourceFor(client: CountersignClient, name: string, person: string): Promise<string> {
  const { value: entries } = await client.list('/sys/signals/', { local: true })
  const entry = entries.find(({ path }) => path === `/sys/signals/${name}`)
  if (entry?.content.kind !== 'value') {
    throw new CountersignError('UNKNOWN_SIGNAL', `There is no metric ${name}.`)
  }
  const { sources } = asDocument('signal', entry.content.value)
  const own = sources.filter(({ posters }) => posters?.includes(person) === true)
  const [only] = own
  if (only !== undefined && own.length === 1) return only.id
  if (only === undefined) {
    throw new CountersignError(
      'NOT_A_POSTER',
      `No source of ${name} lists ${person} in \`posters\`.`,
    )
  }
  throw badInput(
    `Several sources of ${name} list ${person} in \`posters\`.`,
    'Choose one with --source.',
  )
}

const reasons = {
  taken: '',
  old: 'the node already has a newer sample',
  soon: 'too soon: a node accepts one sample per interval',
  untimely: 'your clock and the clock of the node differ too much',
} as const

function reasonsOf(outcomes: readonly (keyof typeof reasons)[]): string {
  return [...new Set(outcomes.map((word) => reasons[word]))]
    .filter((text) => text !== '')
    .join(', ')
}
