import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import type { OpenSession } from '../command-module.js'
import { findChangeId, readChange, readUnits } from '../../client/changes/index.js'
import { shownChecks, shownComments, isRolledBack } from '../../client/review/index.js'
import { plainJson } from '../present/plain-json.js'
import { riskJson } from '../present/risk.js'
import { wholeChangeLines } from '../present/change-sheet.js'
import { sinceDecision } from '../present/since-revision.js'
import { shortCode } from '../../signing/index.js'
import { waitFor, waitOption, type WaitOptions } from './wait.js'
import { trialsJson } from '../present/trials.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .option(...waitOption())
    .action(async (text: string, options: WaitOptions & { readonly local?: true }) => {
      const session = open()
      const { output, environment } = session
      const { style, detail } = output
      const person = session.person()
      const local = options.local === true
      const client = await session.client()
      const changeId = await findChangeId(client, text)
      if (options.wait !== undefined) {
        await waitFor(session, [{ changeId, of: 'change' }], options.wait)
      }
      const found = await readChange(session, client, changeId, {
        local,
        ...definedFields({ asker: person }),
      })
      const units = await readUnits(client, found.change, { local })
      // The cause is only a remark, so the change is shown without it if need be.
      const incident =
        isRolledBack(found.change) && !output.json
          ? await client.getIncident(changeId, { local }).catch(() => undefined)
          : undefined
      const since = sinceDecision(found, person)
      output.result(
        {
          change: plainJson(found.change),
          signed: plainJson(found.reviewed.body),
          shortCode: shortCode(found.opened.contentDigest),
          diff: plainJson(found.reviewed.diff),
          moved: found.moved,
          ...(found.objections.length > 0 && { objections: found.objections }),
          comments: shownComments(found.change),
          checks: shownChecks(found.change),
          ...trialsJson(found.change),
          risk: riskJson(found.change),
          ...definedFields({ rationale: found.reviewed.rationale }),
          ...(since !== undefined && { sinceDecision: plainJson(since) }),
          ...definedFields({ adoption: units.adoption }),
          revision: found.revision,
        },
        () =>
          wholeChangeLines(
            { ...found, ...units, trigger: incident?.value.trigger },
            { style, detail, nowMs: environment.wallMs() },
            person,
          ),
      )
    })
}
