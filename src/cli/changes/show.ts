import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import type { OpenSession } from '../command-module.js'
import { readChange } from '../../client/changes/index.js'
import { shownChecks } from '../../client/review/index.js'
import { plainJson } from '../present/plain-json.js'
import { riskJson } from '../present/risk.js'
import { sinceDecision, wholeChangeLines } from '../present/change-sheet.js'
import { shortCode } from '../../signing/index.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (text: string, options: { readonly local?: true }) => {
      const session = open()
      const { output, environment } = session
      const person = session.person()
      const found = await readChange(session, await session.client(), text, {
        local: options.local === true,
        ...definedFields({ asker: person }),
      })
      const since = sinceDecision(found, person)
      output.result(
        {
          change: plainJson(found.change),
          signed: plainJson(found.reviewed.body),
          shortCode: shortCode(found.opened.contentDigest),
          diff: plainJson(found.reviewed.diff),
          moved: found.moved,
          ...(found.objections.length > 0 && { objections: found.objections }),
          checks: shownChecks(found.change),
          risk: riskJson(found.change),
          ...definedFields({ rationale: found.reviewed.rationale }),
          ...(since !== undefined && { sinceDecision: plainJson(since) }),
          revision: found.revision,
        },
        () => wholeChangeLines(found, output.style, environment.wallMs(), since),
      )
    })
}
