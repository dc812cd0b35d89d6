import { Option, type Command } from 'commander'
import { isId, standingPathOf, standingPrefix } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import {
  defaultDays,
  defaultPerDay,
  readStandingApprovals,
  readTerms,
  titleOfTerms,
  type NamedStanding,
  type TermOptions,
} from '../../client/changes/index.js'
import { decide } from '../changes/decide.js'
import { proposeOps } from '../changes/propose-change.js'
import type { OpenSession } from '../command-module.js'
import { putDocument } from '../../client/changes/governed-documents.js'
import type { Session } from '../session.js'
import { addTextOptions, countOption, gather, type TextOptions } from '../shared-options.js'
import { listApprovals, unknownApproval } from './list.js'
import { remarksOf, renewDue } from './renew.js'

interface Options extends TermOptions, TextOptions {
  readonly renew?: true
  readonly suspend?: true
  readonly remove?: true
}

const putOptions = [
  'by',
  'set',
  'choice',
  'form',
  'for',
  'perDay',
  'until',
  'stages',
  'renew',
] as const

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[name]', 'the name of the standing approval; without options, it is shown')
    .option('--by <name>', 'a group, person or pipeline that may use it; repeatable', gather)
    .option(
      '--set <path=values>',
      'the values of one path, as a list (info,debug), a range (2..20) or steps of a flag (10%,50%,off); repeatable',
      gather,
    )
    .option(
      '--choice <settings>',
      'paths that are only set together: "/a=1 /b=2"; repeat it for each alternative',
      gather,
    )
    .option(
      '--form <target=prefix>',
      'for a pipeline: a target and its repository, or a path and the start of its tags; repeatable',
      gather,
    )
    .option(
      '--for <duration>',
      'each pre-approved change ends by itself, after at most this long (default: ever)',
    )
    .option(
      '--per-day <n>',
      `changes a day, of all people together (default: ${defaultPerDay})`,
      countOption,
    )
    .option('--until <time>', `when it expires: a date, or at most 90d (default: ${defaultDays}d)`)
    .option('--stages', 'a pre-approved change goes through the stages that the rules require')
    .option(
      '--no-stages',
      'a pre-approved change goes to all replicas without stages (the default)',
    )
    .option('--renew', 'propose it again, for as long as before; other options replace its terms')
    .addOption(
      new Option('--suspend', 'stop it now, without approvals; needs --reason').conflicts([
        ...putOptions,
        'remove',
      ]),
    )
    .addOption(new Option('--remove', 'propose to delete it').conflicts([...putOptions]))
  addTextOptions(command)
    .addHelpText('after', remarks)
    .action(async (typed: string | undefined, options: Options) => {
      const session = open()
      // Accept the path too, because a review names the approval by its path.
      const name = typed?.replace(standingPrefix, '')
      const acts = options.suspend ?? options.remove ?? putOptions.some((one) => one in options)
      if (!acts) return listApprovals(session, name)
      const hasTerms = putOptions.some((one) => one !== 'renew' && one in options)
      if (name === undefined && options.renew && !hasTerms) return renewDue(session, options)
      if (name === undefined || !isId(name)) {
        throw usage(
          'A standing approval needs a name of lower-case letters, digits and "-".',
          'Put it first, as in: countersign allow checkout-off ...',
        )
      }
      await session.signer() // Report a missing key first.
      return act(session, name, options)
    })
}

const remarks = `
A standing approval needs the approvals for its paths and for /sys/, once. After that, \`countersign propose\`
sets one of its values without a review. Without a name, all are listed, and --renew takes all that are
out of force or expire soon. See docs/guides/standing-approvals.md.`

async function act(session: Session, name: string, options: Options): Promise<void> {
  const { title, reason, renew, suspend, remove } = options
  const all = await readStandingApprovals(await session.client())
  const earlier = all.find((one) => one.name === name)
  if (earlier === undefined) {
    if (renew ?? suspend ?? remove) throw unknownApproval(name, all)
    await proposeTerms(session, name, options)
  } else if (renew) await proposeTerms(session, name, options, earlier)
  else if (suspend) await decide(session, 'reject', [earlier.changeId], options)
  else if (remove) {
    const ops = [{ action: 'delete', path: standingPathOf(name) } as const]
    const request = { ops, title: title ?? `Remove the standing approval ${name}`, reason }
    await proposeOps(session, request, { name })
    session.output.note(`To stop it now: countersign allow ${name} --suspend --reason "..."`)
  } else if (await hasEnded(session, name)) await proposeTerms(session, name, options)
  else {
    throw badInput(
      `The standing approval ${name} already exists.`,
      'To alter it, add --renew. Otherwise choose another name.',
    )
  }
}

/** The name of a deleted flag's switch is free again. */
async function hasEnded(session: Session, name: string): Promise<boolean> {
  const { approvals } = (await (await session.client()).listStanding()).value
  return approvals.some((one) => one.name === name && one.state === 'ended')
}

async function proposeTerms(
  session: Session,
  name: string,
  options: Options,
  earlier?: NamedStanding,
): Promise<void> {
  const client = await session.client()
  const document = await readTerms({ ...remarksOf(session), client }, options, earlier)
  const request = {
    ops: [putDocument(standingPathOf(name), document)],
    title: options.title ?? titleOfTerms(name, earlier !== undefined),
    reason: options.reason,
    isEntered: true,
    notSecret: (options.notSecret ?? []).map((path) => ({ path })),
  }
  await proposeOps(session, request, { name, document })
}
