import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { withAdvice } from '../../base/failures.js'
import { firstFew } from '../../base/wording.js'
import {
  composeChange,
  onBaseOf,
  planReseal,
  type ChangeRequest,
  type ComposedChange,
  type SealedValue,
} from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { proposeEach } from '../changes/propose-several.js'
import { ratingAuthor } from '../changes/rating-author.js'
import type { OpenSession } from '../command-module.js'
import type { Output } from '../output.js'
import type { Session } from '../session.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { readIdentities } from './identities.js'
import { readSealedValues } from './seal-status.js'

interface Options extends TextOptions {
  readonly identity?: string
  readonly for?: string
}

const whoRuns =
  'A person who may propose these paths runs this command, with --as NAME. Give them a file with only an identity that opens the secrets now: the new one is not needed.'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[prefix]', 'a path, or a prefix ending in "/"', '/')
    .option(
      '--identity <file>',
      'identity file that opens them now (default: $COUNTERSIGN_IDENTITY)',
    )
    .option('--for <service>', 'only values that this service has or lacks; adds no other reader')
  addTextOptions(command)
    .addHelpText('after', `\n${whoRuns.replace('. ', '.\n')}`)
    .action((prefix: string, options: Options) => reseal(open(), prefix, options))
}

async function reseal(session: Session, prefix: string, options: Options): Promise<void> {
  const { output } = session
  const identities = await readIdentities(session, options.identity)
  const { values, unreadable } = await readSealedValues(session, prefix, options.for)
  const outdated = values
    .map((one) => ({ ...one, missing: one.missing.filter((id) => id === (options.for ?? id)) }))
    .filter(({ changed, missing }) => changed.length + missing.length > 0)
  const isRotation = outdated.some(({ changed }) => changed.length > 0)
  const newReaders = [...new Set(outdated.flatMap(({ missing }) => missing))]
  const { batches, waiting, unopened } = await planReseal(
    session,
    outdated,
    identities,
    session.output.warn,
  )
  for (const { path, why } of waiting) output.warn(escapeLine(`${path} is left out: ${why}.`))

  // A secret that is replaced meanwhile must make the change stale, and not be undone by it.
  const base = onBaseOf(
    outdated.map(({ entry }) => entry),
    null,
    await session.client(),
  )
  const whom = newReaders.length === 0 ? 'a new identity' : `${firstFew(newReaders, 2)} too`
  const { title = `Seal the same secrets for ${whom}` } = options
  const texts = definedFields(options, ['reason', 'ticket'])
  const result: Output['result'] = (value, lines) => {
    if (!output.json) output.result(value, lines)
  }
  const proposed = await proposeEach(
    { ...session, output: { ...output, result } },
    batches,
    (ops, place) =>
      composeReseal(session, base, {
        ...texts,
        title: title + place,
        ops,
        asserts: [],
        dependsOn: [],
      }),
  ).catch(throwWithAdvice)
  const changes = proposed.map(({ changeId }, at) => ({
    changeId,
    paths: (batches[at] ?? []).map(({ path }) => path),
  }))

  output.note(
    outdated.length === 0 &&
      `Of ${values.length} sealed values that you may read, none is sealed for a replaced identity or lacks ${options.for ?? 'a reader'}.`,
    isRotation &&
      changes.length > 0 &&
      'Every replica needs the new identity before this is approved.',
    waiting.length > 0 && 'Run this again when those changes are finished or withdrawn.',
    isRotation &&
      'Keep the old identity until `countersign sealed list` shows every value as current.',
  )
  if (unopened.length > 0)
    throw cannotOpen(
      unopened,
      proposed.map(({ changeId }) => changeId),
    )
  output.result({ changes, waiting, unreadable }, () => [])
}

/** After the old identity is gone, a rollback would bring back values that the service cannot open. */
async function composeReseal(
  session: Session,
  client: CountersignClient,
  request: ChangeRequest,
): Promise<ComposedChange> {
  const author = await ratingAuthor(session)
  return composeChange(client, { ...request, rollback: { plan: 'none' } }, author)
}

/** The identity is on the machine of the service, whose own key cannot propose. An AI agent should not have one. */
function throwWithAdvice(thrown: unknown): never {
  const error = CountersignError.from(thrown)
  const isUnfit =
    ['NOT_IN_GROUP', 'KEY_USE'].includes(error.code) || error.details['missingOption'] === 'model'
  throw isUnfit ? withAdvice(error, whoRuns) : thrown
}

function cannotOpen(values: readonly SealedValue[], proposed: readonly string[]): CountersignError {
  const lines = values.map(
    ({ entry, services }) => `  ${entry.path} (sealed for ${services.join(', ')})`,
  )
  const next =
    'Run this again with the identity for which they were sealed, of any one of those services. If it is lost, import the secrets again, or use `countersign propose --seal PATH`.'
  return new CountersignError(
    'CANNOT_OPEN',
    ['No identity in the file opens these secrets, so they were not sealed again:', ...lines].join(
      '\n',
    ),
    { details: { paths: values.map(({ entry }) => entry.path), proposed, next } },
  )
}
