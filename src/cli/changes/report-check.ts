/** `countersign report-check`: a pipeline signs the result of one check, for the revision that it has tried. */
import { Argument, type Command } from 'commander'
import { isOfDrill, standingWrittenBy, type Readership } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { usage } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import {
  isDrillFolder,
  readChange,
  refuseProductionChange,
  readReadership,
} from '../../client/changes/index.js'
import { composeCheck, signAsync } from '../../client/api/index.js'
import { refuseUnrequired } from '../../domain/checks/index.js'
import type { OpenSession } from '../command-module.js'
import { fact, signatoryLines } from '../present/review.js'
import { countOption, gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { reportSubmitted } from './outcome.js'
import { checkCodes } from './fingerprints.js'
import { fingerprintOption } from '../shared-options.js'

interface Options {
  readonly code: string
  readonly text?: string
  readonly link?: string
  readonly reads?: readonly string[]
  readonly basedOn?: number
  readonly rollbackChecked?: true
  readonly choicesChecked?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<change>', 'change id or a prefix of it')
    .argument('<check>', 'the name of the check in the rule')
    .addArgument(new Argument('<outcome>', 'the result').choices(['pass', 'fail']))
    .addOption(
      fingerprintOption('fingerprint of the revision that was tried').makeOptionMandatory(),
    )
    .option('--text <text>', 'a short text, stored for ever: leave out secrets')
    .option('--link <url>', 'where to read more, e.g. the log of the job')
    .option(
      '--reads <path>',
      'a later write at or under it outdates the result; repeatable',
      gather,
    )
    .option('--based-on <index>', 'with --reads: the log index of the values tried', countOption)
    .option('--rollback-checked', "the change's own rollback plan was tried too")
    .option('--choices-checked', 'each alternative of this standing approval was tried')
    .addHelpText('after', remarks)
    .action(async (id: string, name: string, outcome: 'pass' | 'fail', options: Options) => {
      const { code, text, link, basedOn, rollbackChecked = false, choicesChecked = false } = options
      if ((options.reads === undefined) !== (basedOn === undefined)) {
        throw usage(
          'Use --reads and --based-on together.',
          'Take --based-on from `revision` in the `show --json` that ran before the values were read.',
        )
      }
      const session = open()
      const { signer } = await session.signer()
      const author = await session.author()
      const cluster = await session.cluster()
      const client = await session.client()
      const found = await readChange(session, client, id, { showsDiff: false })
      const { change, opened } = found
      const { body, contentDigest } = opened
      checkCodes([found], [code], 'Nothing was signed. Run the check again, on the new revision.')
      refuseUnrequired(change, name, author.person)
      if (isDrillFolder(cluster) || isOfDrill(body)) refuseProductionChange(body)
      if (outcome === 'pass' && body.rollback?.ops !== undefined && !rollbackChecked) {
        throw usage(
          `Change ${shortId(change.changeId)} has its own rollback plan, which a pass must cover too.`,
          'Try the values of signed.rollback.ops in `show --json`, then add --rollback-checked.',
        )
      }
      const chosen =
        standingWrittenBy(body.ops)
          ?.choices?.flat()
          .map(({ path }) => path) ?? []
      const hasChoices = chosen.length > 0
      if (outcome === 'pass' && hasChoices && !choicesChecked) {
        throw usage(
          `Change ${shortId(change.changeId)} is a standing approval, so a pass must cover each of its alternatives.`,
          'Try the values of signed.ops[0].value.choices in `show --json`, then add --choices-checked.',
        )
      }
      const restricted = hasChoices ? oneOfEachRestricted(chosen, await readReadership(client)) : []
      const reads =
        restricted.length === 0 ? options.reads : [...(options.reads ?? []), ...restricted]
      const signatory = { ...author, notAfter: await client.notAfter() }
      const message = composeCheck({
        ...signatory,
        change,
        contentDigest,
        name,
        outcome,
        basedOn: basedOn ?? found.revision,
        rollbackPlanChecked: rollbackChecked && body.rollback?.ops !== undefined,
        choicesChecked: choicesChecked && hasChoices,
        ...definedFields({ text, link, reads }),
      })
      const values = reads && `${reads.join(', ')} at index ${message.body.basedOn}`
      session.output.note(
        escapeLine(body.title),
        fact('change', `${body.changeId}, revision ${body.revision}`),
        fact('check', `${escapeLine(name)}: ${outcome}, run ${message.body.attempt}`),
        Object.entries({ text, link, 'based on': values }).flatMap(([label, value]) =>
          value === undefined ? [] : fact(label, escapeLine(value)),
        ),
        message.body.rollbackPlan === undefined ? [] : fact('rollback', 'its plan was tried'),
        message.body.choices === undefined ? [] : fact('choices', 'each was tried'),
        signatoryLines({ ...signatory, asserts: body.asserts ?? [] }, cluster.name),
        '',
      )
      const result = await client.reportCheck(await signAsync(message, signer))
      const json = { check: name, outcome, attempt: message.body.attempt }
      await reportSubmitted(session, client, result, contentDigest, json)
    })
}

/** Everybody may read a standing approval. With these among its `reads`, only their readers see the text of a result. */
function oneOfEachRestricted(paths: readonly string[], readership: Readership): readonly string[] {
  const restricted = paths.filter((path) => readership.of(path).lists.length > 0)
  return [...new Map(restricted.map((path) => [readership.of(path).key, path])).values()]
}

const remarks = `
It does not ask: --fingerprint names what is signed. Take it from the \`show --json\`
whose values were tried. A later result of the same service replaces this one.
See docs/guides/trials.md#require-a-test-in-your-pipeline.`
