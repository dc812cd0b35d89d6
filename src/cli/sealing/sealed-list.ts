import type { Command } from 'commander'
import type { ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { timeText } from '../../base/time-text.js'
import type { SealStatus } from '../../client/changes/index.js'
import { alikeSecretText, type Exposure } from '../../domain/secrets/index.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { table } from '../columns.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { identityOption } from './identities.js'
import { readSealedValues, sealStateText } from './seal-status.js'

interface Options {
  readonly for?: string
}

/** After this time, the list says that the search has failed. */
const historyMs = 60_000

interface SearchResult {
  readonly exposures: ReadonlyMap<string, Partial<Exposure>>
  /** Why the node gave no answer. The list is of use without one. */
  readonly searchError: ErrorCode | null
}

async function readExposures(session: Session, prefix: string): Promise<SearchResult> {
  const client = await session.client()
  try {
    const { value } = await client.listExposures(prefix, { deadlineMs: historyMs })
    return { exposures: new Map(value.exposures.map((one) => [one.path, one])), searchError: null }
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    return { exposures: new Map(), searchError: thrown.code }
  }
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[prefix]', 'a path, or a prefix ending in "/"', '/')
    .option('--for <service>', 'only values sealed for this service')
    .action(async (prefix: string, { for: wanted }: Options) => {
      const session = open()
      const { output } = session
      const {
        values: found,
        revision,
        unreadable,
        retired,
      } = await readSealedValues(session, prefix, wanted)
      const { exposures, searchError } = await readExposures(session, prefix)
      const values = found.map(({ entry: { path, modRevision, content }, ...status }) => ({
        path,
        modRevision,
        keyReference: content.keyReference,
        ...status,
        ...(exposures.get(path) ?? { isHistoryComplete: false }),
      }))
      output.result({ prefix, values, revision, unreadable, searchError }, () =>
        table(
          ['PATH', 'INDEX', 'SEALED FOR', 'STATE', 'SEALED BY', 'WHEN', 'MAY ALSO KNOW IT'],
          values.map((value) => [
            escapeLine(value.path),
            String(value.modRevision),
            escapeLine(value.services.join(', ') || value.keyReference),
            sealStateText(value, retired),
            escapeLine(value.sealedBy ?? 'unknown'),
            typeof value.sealedAt === 'number' ? timeText(value.sealedAt) : '-',
            escapeLine(othersText(value)),
          ]),
        ),
      )
      if (searchError !== null) {
        output.warn(
          `the history could not be searched (${searchError}), so who has seen these secrets is unknown. Try again, or give a longer prefix.`,
        )
      }
      if (values.length === 0)
        output.note(`No sealed values under ${escapeLine(prefix)} that you may read.`)
      if (values.some(({ maybeKnownTo = [] }) => maybeKnownTo.length > 0)) {
        output.note(
          `MAY ALSO KNOW IT: they had ${alikeSecretText}. That does not let them decrypt this one.`,
          'If the two were made separately, there is nothing to do. If one may be a copy, replace it: countersign propose --seal PATH',
        )
      }
      if (values.some(({ state }) => state === 'seal-again')) {
        const words = [prefix, ...(wanted === undefined ? [] : ['--for', wanted])].map(shellWord)
        output.note(
          'Seal these values again, with an identity file that opens them now:',
          escapeLine(
            `  countersign sealed reseal ${words.join(' ')} ${identityOption(session)} --as <person>`,
          ),
        )
      }
    })
}

function othersText(seen: Partial<Exposure> & SealStatus): string {
  const { knownTo = [], maybeKnownTo = [], sealedBy, services } = seen
  const others = [
    ...knownTo.filter((id) => id !== sealedBy && !services.includes(id)),
    ...maybeKnownTo,
    ...(seen.wasPlain === true ? ['readers of its plain history'] : []),
    ...(seen.isHistoryComplete === true ? [] : ['unknown (history incomplete)']),
  ]
  return others.join(', ') || '-'
}
