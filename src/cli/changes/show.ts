import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import type { OpenSession } from '../command-module.js'
import {
  findChangeId,
  withPrefetched,
  readReplicas,
  relatedIfKnown,
  type OpenChange,
} from '../../client/changes/index.js'
import { shownChecks } from '../../domain/checks/index.js'
import { isRolledBack, shownComments } from '../../domain/changes/index.js'
import { whyStranded } from '../../domain/promotions/index.js'
import { plainJson } from '../present/plain-json.js'
import { riskJson } from '../present/risk.js'
import { wholeChangeLines } from '../present/change-sheet.js'
import { sinceDecision } from '../present/since-revision.js'
import { shortCode } from '../../core/signing/index.js'
import { readRelated, unprovenLines } from './related.js'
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
      if (options.wait !== undefined) {
        const changeId = await findChangeId(client, text, { local })
        await waitFor(session, [{ changeId, of: 'change' }], options.wait)
      }
      const how = { local, ...definedFields({ asker: person }) }
      const {
        named: found,
        claimed,
        covered,
      } = await withPrefetched(client, [text], how, async () =>
        readRelated(session, await findChangeId(client, text, { local }), how),
      )
      const { changeId } = found.change
      const others = covered.filter((one) => one !== found && !whyStranded(one.change))
      const unproven = claimed.filter((one) => !covered.includes(one))
      const [replicas, related] = await Promise.all([
        readReplicas(client, found.change, { local }),
        relatedIfKnown(client, { changeId, local }),
      ])
      // The cause is only a remark, so the change is shown without it if need be.
      const incident =
        isRolledBack(found.change) && !output.json
          ? await client.getIncident(changeId, { local }).catch(() => undefined)
          : undefined
      const since = sinceDecision(found, person)
      const sheet = { style, detail, nowMs: environment.wallMs() }
      output.result(
        {
          ...contentJson(found),
          ...(others.length > 0 && { alsoCovers: others.map(contentJson) }),
          moved: found.moved,
          ...(related.length > 0 && { related }),
          ...(found.objections.length > 0 && { objections: found.objections }),
          comments: shownComments(found.change),
          checks: shownChecks(found.change),
          ...trialsJson(found.change),
          risk: riskJson(found.change),
          ...definedFields({ rationale: found.reviewed.rationale }),
          ...(since !== undefined && { sinceDecision: plainJson(since) }),
          ...definedFields({ adoption: replicas.adoption }),
          revision: found.revision,
        },
        () => [
          ...wholeChangeLines(
            { ...found, ...replicas, related, incident: incident?.value },
            sheet,
            person,
          ),
          ...others.flatMap((other) => [
            '',
            style.bold(`An approval of ${shortId(changeId)} also covers this change:`),
            ...wholeChangeLines(other, sheet, person),
          ]),
        ],
      )
      output.note(unprovenLines(session, unproven, 'approve'))
    })
}

function contentJson({ change, reviewed, opened }: OpenChange): object {
  return {
    change: plainJson(change),
    signed: plainJson(reviewed.body),
    shortCode: shortCode(opened.contentDigest),
    diff: plainJson(reviewed.diff),
  }
}
