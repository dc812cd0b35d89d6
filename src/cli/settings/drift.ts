import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import { counted } from '../../base/wording.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { provenOption } from '../shared-options.js'
import { readPolicies, readReadership } from '../../client/changes/index.js'
import {
  compareSettings,
  editedSecretLines,
  findCarriedMarks,
  maskSecrets,
  planLayouts,
  readActive,
  shapeSettings,
} from '../../client/import/index.js'
import { readLevel } from '../../client/index.js'
import { deliveredEdits, withEffects, withSurroundings } from '../../client/review/index.js'
import { knownValueOf, layoutEffects } from '../../describe/index.js'
import {
  addPlacingOptions,
  orderOf,
  placingOf,
  readPlace,
  type PlacingOptions,
} from './placing-options.js'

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
      const { entries, revision } = await readActive(client, placing.below, read)
      const settings = shapeSettings(read, entries)
      const { differences: values, same, sealed } = compareSettings(settings, entries)
      const order = await orderOf(session, options)
      const [governed, level] = await Promise.all([readPolicies(client), readLevel(client)])
      const layouts = planLayouts({
        settings,
        entries,
        differences: values,
        order,
        governed,
        level,
        readership: await readReadership(client),
      })
      const differences = [...values, ...layouts.differences, ...layouts.blocked]
      output.note(layouts.remarks.map(escapeLine))
      const active = new Map(entries.map(({ path, content }) => [path, knownValueOf(content)]))
      const effects =
        differences.length === 0 ? [] : layoutEffects(deliveredEdits(differences), active)
      const differing = new Set(differences.map(({ path }) => path))
      const neighbours = entries
        .filter(({ path }) => !differing.has(path))
        .map((entry) => ({ ...entry, isVerified: true }))
      const around = { neighbours, wholeFiles: [...new Set(settings.map(({ prefix }) => prefix))] }
      const marked = await findCarriedMarks(client, (await session.cluster()).clusterId, settings)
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
        sealed: sealed.map(({ path }) => path),
        leftOut: leftOut.map(({ file, why }) => ({ file, why })),
      }
      if (sealed.length > 0) output.note(`sealed, so not compared: ${namesOf(result.sealed)}`)
      output.note(editedSecretLines(sealed).map(escapeLine))
      const where = `${escapeLine(place)} and ${escapeLine(placing.below)}`
      if (differences.length === 0) {
        const among = sealed.length === 0 ? '' : ' (sealed values do not count)'
        output.result(result, () => [
          `no drift: ${where} agree on ${counted(same, 'path')}${among}`,
        ])
        return
      }
      output.note(diffLines(shown, output.remarkStyle))
      const count = `${differences.length} of ${counted(differences.length + same, 'path')}`
      throw new CountersignError('DRIFTED', `${where} differ in ${count}.`, { details: result })
    })
}

const remarks = `
In the diff, "-" is the active value and "+" is the value in the file. A path on only one side is a difference too.
Another order of names is a difference too.
Sealed values are not compared, and secrets are not shown.
Exit codes: 0 no drift, 1 drift. Any other code means that the comparison failed.`
