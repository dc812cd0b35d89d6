import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { provenOption } from '../shared-options.js'
import {
  hasOwnFiles,
  findCarriedMarks,
  maskSecrets,
  findDrift,
  isDrift,
  compareFiles,
  refuseUnreadable,
  saveComparison,
  readLayoutRules,
  temporaryLines,
  leftOutText,
  wholeSecretsText,
  type FileComparison,
} from '../../tasks/file-sync/index.js'
import { deliveredEdits, withEffects } from '../../domain/review/index.js'
import { withSurroundings } from '../../domain/differences/index.js'
import { knownValueOf, layoutEffects } from '../../domain/layouts/index.js'
import { addPlacingOptions, placingOf, readPlace, type PlacingOptions } from './placing-options.js'
import { failIfUnreadable, findUnreadable } from '../values/unreadable.js'
import { warnOfStoredSecrets } from './stored-secrets.js'
import { openCopy } from './working-copy.js'

export function define(command: Command, open: OpenSession): void {
  addPlacingOptions(command)
    .addOption(provenOption())
    .addHelpText('after', remarks)
    .action(async (place: string, options: PlacingOptions & { readonly proven?: true }) => {
      const session = open()
      const { output } = session
      const placing = placingOf(options)
      output.progress('reading the files and the active values ...')
      const { settings: read, leftOut } = await readPlace(session, place, placing)
      const client = await session.client({ proven: options.proven === true })
      const copy = await openCopy(session, place, options)
      const comparison = await compareFiles(client, copy, read)
      await refuseUnreadable(client, comparison)
      await warnOfStoredSecrets(session, comparison.entries, { copy })
      const unreadable = await findUnreadable(session, placing.below)
      const { settings, entries, revision, divergences, same, otherSecrets, base } = comparison
      const { keepOrder } = options
      const drift = findDrift(comparison, await readLayoutRules(client, placing.below, keepOrder))
      const { values, notCompared } = drift
      const differences = [...values, ...drift.layouts]
      if (differences.length === 0 && keepOrder !== false) base.settleForm(settings)
      await saveComparison(copy, comparison)
      output.note(drift.remarks.map(escapeLine))
      const active = new Map(entries.map(({ path, content }) => [path, knownValueOf(content)]))
      const effects =
        differences.length === 0 ? [] : layoutEffects(deliveredEdits(differences), active)
      const differing = new Set(differences.map(({ path }) => path))
      const neighbours = entries
        .filter(({ path }) => !differing.has(path))
        .map((entry) => ({ ...entry, isVerified: true }))
      const around = { neighbours, wholeFiles: [...new Set(settings.map(({ prefix }) => prefix))] }
      const marked = await findCarriedMarks(
        client,
        (await session.cluster()).clusterId,
        settings.filter(({ path }) => differing.has(path)),
      )
      const shown = maskSecrets(
        withSurroundings(withEffects(differences, effects), around),
        new Set(),
        new Set(marked),
      )
      const result = {
        below: placing.below,
        revision,
        same,
        differences: plainJson(shown),
        sealed: entries.flatMap(({ path, content }) => (content.kind === 'sealed' ? path : [])),
        notCompared,
        ...(comparison.temporary.size > 0 && { temporary: [...comparison.temporary.keys()] }),
        leftOut: leftOut.map(({ file, why }) => ({ file, why })),
      }
      if (otherSecrets.length > 0) output.note(`sealed and in no file: ${namesOf(otherSecrets)}`)
      output.note(
        temporaryLines(comparison, comparison.temporary.keys(), (paths, change) =>
          escapeLine(`set by ${change}: ${paths}`),
        ),
      )
      const where = `${escapeLine(place)} and ${escapeLine(placing.below)}`
      const agreeing = same + comparison.sameSecrets.length
      if (differences.length === 0) failIfUnreadable(unreadable, result)
      if (result.notCompared.length > 0) {
        const text = `These secrets cannot be compared here, and may differ: ${namesOf(result.notCompared)}.${wholeSecretsText(comparison, notCompared)}`
        if (differences.length === 0)
          throw new CountersignError('SECRET_NOT_COMPARED', `${text} ${restAgrees}`, {
            details: result,
          })
        output.note(text)
      }
      if (differences.length === 0) {
        output.result(result, () => [
          `no drift: ${where} agree on ${counted(agreeing, 'path')}${leftOutText(leftOut)}`,
        ])
        return
      }
      output.note(diffLines(shown, output.remarkStyle), originLines(divergences.filter(isDrift)))
      const count =
        values.length === 0
          ? 'their order or spelling'
          : `${values.length} of ${counted(values.length + agreeing, 'path')}`
      throw failure(
        'DRIFTED',
        `${where} differ in ${count}.`,
        hasOwnFiles(comparison.settings) ? undefined : withoutPull,
        result,
      )
    })
}

const restAgrees =
  'All else agrees. To check only the rest, let a job without a key accept exit code 4: any drift ends with 1.'

const withoutPull =
  "Propose the file's flags with `countersign import` (with --prune to delete flags), or edit the file by hand."

const origins = {
  file: 'edited in the files',
  cluster: 'changed in the cluster',
  both: 'changed in both',
} as const

function originLines(divergences: FileComparison['divergences']): readonly string[] {
  return Object.entries(origins).flatMap(([origin, words]) => {
    const paths = divergences.flatMap(({ item, verdict }) => (verdict === origin ? item.path : []))
    return paths.length === 0 ? [] : `${words}: ${namesOf(paths)}`
  })
}

const remarks = `
In the diff, "-" is the active value and "+" is the value in the file. A path on only one side is a difference too.
Another order of names is a difference too.
A temporary value is no difference if the file has the value that will return.
Secrets are compared, and not shown. A sealed value that is in no file does not count.
Exit codes: 0 no drift, 1 drift, 4 no drift apart from secrets that cannot be compared.
Any other code means that the comparison failed.`
