import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { pushAll } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import {
  addChangeOptions,
  emergencyOption,
  readRequest,
  type ChangeOptions,
} from './change-options.js'
import { plainWords } from '../../domain/wording/index.js'
import { timelyResult } from '../../domain/changes/index.js'
import { useLines } from '../present/use.js'
import { needLines } from './foresee.js'
import { ratingAuthor } from './rating-author.js'
import type { OpenSession } from '../command-module.js'
import { titleOf } from '../../client/api/index.js'
import {
  composeRoutine,
  askPreview,
  refusalOfSecrets,
  signedReason,
  verifiedSheet,
} from '../../client/changes/index.js'
import { escapeLine } from '../terminal-text.js'
import { plainJson } from '../present/plain-json.js'
import { codeLines, joinSections, reviewLines } from '../present/review.js'
import { pathsInFiles } from '../present/file.js'
import { previewLines, shownFindings } from '../present/risk.js'
import { rollbackLines, nodeWarningLines, ungrantedPlanLines } from '../present/rollout.js'
import { maskSecrets, pathsWithSecrets, withoutMaskFindings } from '../../tasks/file-sync/index.js'
import { falseAlarmsIn } from '../../domain/risk/index.js'
import { withoutSecrets } from '../../domain/risk/secrets.js'
import { shortCode } from '../../core/signing/index.js'

export function define(command: Command, open: OpenSession): void {
  addChangeOptions(command)
    .addOption(emergencyOption())
    .addHelpText(
      'after',
      '\nTakes the same options as `propose`. It asks nothing and writes nothing.',
    )
    .action(async (options: ChangeOptions) => {
      const session = open()
      const { output } = session
      const { signer } = await session.signer()
      const author = await ratingAuthor(session)
      const client = await session.client()
      const asked = await readRequest(options, session)
      // A preview needs no real title, because only its author sees it.
      const title = titleOf(asked) ?? 'Preview'
      const marked = falseAlarmsIn(signedReason(asked))
      const writes = asked.ops.filter((op) => 'value' in op).filter(({ path }) => !marked.has(path))
      const refusal = await refusalOfSecrets(client, writes, asked)
      // The nodes get placeholders for refused secrets, so that the rest of the change is still judged.
      const ops = asked.ops.map((op) =>
        refusal !== null && 'value' in op && !marked.has(op.path)
          ? { ...op, value: withoutSecrets(op.path, op.value) }
          : op,
      )
      const request = { ...asked, ops, title }
      const {
        message,
        reviewed: claimed,
        use,
        remarks,
      } = await composeRoutine(client, request, author)
      const composed = await verifiedSheet(session, claimed)
      const { value: answer, revision } = await askPreview(client, message, signer)
      const preview =
        refusal === null
          ? { ...answer, result: timelyResult(answer) }
          : { ...answer, events: [], result: { kind: 'refused', refusal } as const }
      const secrets = pathsWithSecrets(composed.diff, [preview.risk])
      const reviewed = {
        ...composed,
        diff: maskSecrets(composed.diff, secrets),
        rollbackDiff: maskSecrets(composed.rollbackDiff, secrets),
      }
      output.result(
        {
          verdict: preview.result.kind,
          ...(preview.result.kind === 'refused' && { refusal: preview.result.refusal }),
          contentDigest: reviewed.contentDigest,
          shortCode: shortCode(reviewed.contentDigest),
          diff: plainJson(reviewed.diff),
          ...definedFields(message.body, ['stages', 'standing', 'lasts']),
          ...definedFields(answer, ['warnings', 'timing']),
          rules: plainJson(preview.rules),
          rulesDigest: preview.rulesDigest,
          ...(preview.explanation !== undefined && { explanation: plainJson(preview.explanation) }),
          ...definedFields({ deployment: reviewed.deploymentRisk }),
          wayBack: preview.wayBack === undefined ? null : plainJson(preview.wayBack),
          transitions: plainJson(preview.events.filter((event) => event.kind === 'stateChanged')),
          risk: preview.risk,
          revision,
        },
        () => {
          const { style, detail } = output
          const risk = withoutMaskFindings(preview.risk, refusal === null ? [] : writes)
          const notes = { findings: shownFindings(risk, detail) }
          const review = reviewLines(reviewed, { style, detail, stage: 'preview', notes })
          const lines = [
            ...codeLines(reviewed, output),
            ...remarks,
            ...useLines(use, message.body, preview),
          ]
          if (preview.result.kind === 'refused') {
            const { code, message: why } = preview.result.refusal
            lines.push(
              `${style.red('would be refused')}: ${escapeLine(plainWords(why))} ${style.dim(`(${escapeLine(code)})`)}`,
            )
            const next = preview.timing?.refusal?.details?.['next']
            if (typeof next === 'string') lines.push(`  next: ${escapeLine(next)}`)
          } else {
            lines.push(style.green('would be accepted'))
          }
          pushAll(
            lines,
            needLines({ message, ...(use && { use }) }, preview).map((line) => `  ${line}`),
          )
          for (const event of preview.events) {
            if (event.kind !== 'stateChanged') continue
            lines.push(`  change ${shortId(event.changeId)} would go ${event.from} -> ${event.to}`)
          }
          const rollback = [
            ...(preview.timing?.refusal ? [] : nodeWarningLines(preview, style, risk)),
            ...ungrantedPlanLines(reviewed.body, preview.wayBack, style),
            ...rollbackLines(preview.wayBack, {
              style,
              detail,
              nowMs: session.environment.wallMs(),
              isStaged: message.body.stages !== undefined,
            }),
          ]
          const rated = previewLines(risk, style, detail, pathsInFiles(reviewed.diff), reviewed)
          return joinSections([review, lines, rollback, rated], detail)
        },
      )
    })
}
