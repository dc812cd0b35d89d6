import { Option, type Command } from 'commander'
import { requestOf } from '../../client/api/index.js'
import {
  addChangeOptions,
  emergencyOption,
  readRequest,
  type ChangeOptions,
} from './change-options.js'
import {
  composeRoutine,
  copyAsEmergency,
  isMidRollout,
  mayRepeatValues,
  titleOfHurry,
  mergeRequests,
  readChange,
  Reasons,
  rebaseLayouts,
  requestOfExtension,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import { linkedLines, throwWithRuleAdvice, warnOfWaiting } from '../deployments/hotfix-advice.js'
import { throwWithEmergencyHint } from './emergency-hint.js'
import { proposeChange } from './propose-change.js'
import { thenWait, waitOption, type Awaited, type WaitOptions } from './wait.js'
import { ratingAuthor } from './rating-author.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { timeText } from '../../base/time-text.js'
import { shortId } from '../../base/short-id.js'
import { endText, isRolledBack, objectionIn, withReason } from '../../domain/changes/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { offeringToSeal } from '../sealing/offer-to-seal.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { proposePrivate } from './propose-private.js'
import { proposeRewrite } from './propose-rewrites.js'
import { proposeByReaders } from './propose-several.js'

interface ProposeOptions extends ChangeOptions, WaitOptions {
  readonly allow?: readonly string[]
  readonly like?: string
  readonly then?: string
  readonly extend?: string
  readonly rewrite?: readonly string[]
  readonly private?: true
  readonly safeDefaults?: true
  readonly allClusters?: true
}

/** The help shows the headings in the order in which their first options are defined. */
const optionGroups: Readonly<Record<string, readonly string[]>> = {
  'Everyday options:': [
    'set',
    'seal',
    'for',
    'allow',
    'delete',
    'title',
    'reason',
    'ticket',
    'emergency',
    'wait',
  ],
  'Other input:': ['set-string', 'set-file', 'not-secret', 'file', 'reason-file'],
  'Environments and earlier changes:': [
    'promote',
    'leave-out',
    'like',
    'extend',
    'rewrite',
    'then',
    'all-clusters',
  ],
  'Protect the cluster:': ['private', 'safe-defaults'],
  'When it takes effect:': ['assert', 'depends-on', 'not-before', 'manual', 'open', 'use'],
  'Rollout and rollback:': ['replace', 'stage', 'rollback', 'rollback-for'],
  'Deployments, pipelines and AI agents:': [
    'deploy',
    'range',
    'artifact',
    'sponsor',
    'model',
    'tool',
    'prompt-file',
  ],
}

/** Other options are for ordinary changes, or name something in one cluster. */
const switchOptions = ['set', 'set-string', 'for', 'title', 'reason', 'ticket', 'not-secret']

export function define(command: Command, open: OpenSession): void {
  addChangeOptions(command)
    .addOption(emergencyOption())
    .addOption(
      new Option(
        '--allow <name>',
        'also propose steps and a kill switch of the flag, for this group or person; repeatable',
      )
        .argParser(gather)
        .conflicts([
          'for',
          'emergency',
          'extend',
          'rewrite',
          'promote',
          'then',
          'private',
          'safeDefaults',
        ]),
    )
    .option('--like <change>', 'copy an earlier change, based on the current values')
    .addOption(
      new Option(
        '--extend <change>',
        'keep a temporary change for the time of --for, counted from now',
      ).conflicts(['like', 'rewrite', 'promote', 'replace', 'then']),
    )
    .option(
      '--rewrite <prefix>',
      'write the current values again, one change for each set of readers; repeatable',
      gather,
    )
    .addOption(
      new Option(
        '--then <prefix>',
        'also propose the values under this prefix, where they follow after a waiting time',
      ).conflicts(['extend', 'rewrite', 'promote']),
    )
    .addOption(
      new Option(
        '--private',
        'let only members read this cluster, and services only their own settings',
      ).conflicts(['like', 'extend', 'rewrite', 'promote', 'then', 'emergency']),
    )
    .addOption(
      new Option(
        '--safe-defaults',
        'add what this cluster lacks of a new one: privacy, rollback by the nodes, and stages',
      ).conflicts(['like', 'extend', 'rewrite', 'promote', 'then', 'emergency', 'private']),
    )
  const others = command.options.filter((option) => !switchOptions.includes(option.name()))
  command
    .addOption(
      new Option('--all-clusters', 'use a switch in each of your clusters').conflicts(
        others.map((option) => option.attributeName()),
      ),
    )
    .option(...waitOption())
    .action(async (options: ProposeOptions) => {
      const session = open()
      if (options.allClusters) {
        // Imported lazily, because most proposals are for one cluster.
        const { switchEverywhere } = await import('./switch-everywhere.js')
        await switchEverywhere(session, options)
        return
      }
      const author = await ratingAuthor(session)
      // The author of restricted values must also read them, even without `--as`.
      if (options.then !== undefined) session.actAs(author.person)
      const client = await session.client()
      const requested = await readRequest(options, session)
      let request = requested
      let hurried: ChangeView | undefined
      if (options.like !== undefined) {
        const { change, opened } = await readChange(session, client, options.like, {
          showsDiff: false,
        })
        await warnOfObjection(session, change)
        // Operations that are given replace those of the earlier change.
        const copy = requestOf(opened, requested.ops.length > 0)
        const ops = await rebaseLayouts(client, opened.body, copy.ops)
        if (requested.emergency && change.kind === 'config') hurried = change
        request = hurried
          ? copyAsEmergency(opened, { ...copy, ops }, requested)
          : mergeRequests({ ...copy, ops }, requested)
        const isHurry = hurried && isMidRollout(hurried) && requested.ops.length === 0
        if (isHurry && options.title === undefined)
          request = { ...request, title: titleOfHurry(change) }
      }
      if (options.extend !== undefined)
        request = await extending(session, options.extend, requested)
      const propose = async (
        signing: Session,
        request: ChangeRequest,
      ): Promise<readonly Awaited[]> => {
        if (options.then !== undefined) {
          // Imported lazily, because it loads the gate.
          const { proposeLinked } = await import('./propose-linked.js')
          return proposeLinked(signing, request, options.then, options.wait)
        }
        if (options.safeDefaults) {
          // Imported lazily, because it loads all of `init`.
          const { proposeSafeDefaults } = await import('./propose-safe-defaults.js')
          return proposeSafeDefaults(signing, request)
        }
        if (options.allow !== undefined) {
          // Imported lazily, because most proposals have no switches.
          const { proposeWithSwitches } = await import('../standing/propose-with-switches.js')
          return proposeWithSwitches(signing, request, options.allow)
        }
        if (options.private) return proposePrivate(signing, request)
        if (options.rewrite !== undefined) return proposeRewrite(signing, request, options.rewrite)
        if (options.promote !== undefined) return proposeByReaders(signing, request, options.title)
        const compose = (): Promise<ComposedChange> =>
          composeRoutine(client, request, author).catch((thrown: unknown) =>
            throwWithEmergencyHint(session, request, thrown),
          )
        return request.emergency
          ? proposeEmergency(signing, compose, hurried)
          : proposeChange(signing, compose)
      }
      await thenWait(session, options, (signing) =>
        offeringToSeal(signing, request, (settled) => propose(signing, settled)),
      )
    })
  for (const [heading, names] of Object.entries(optionGroups))
    for (const option of command.options)
      if (names.includes(option.name())) option.helpGroup(heading)
}

/** `copied` is the ordinary change whose place the emergency takes. */
async function proposeEmergency(
  session: Session,
  compose: () => Promise<ComposedChange>,
  copied: ChangeView | undefined,
): Promise<readonly Awaited[]> {
  const awaited = await proposeChange(session, async () => ({
    ...(await compose()),
    ...(copied && mayRepeatValues(copied) && { isRewrite: true }),
  })).catch((thrown: unknown) => throwWithRuleAdvice(session, thrown))
  if (copied) await warnOfWaiting(session, copied)
  if (copied) session.output.note(await linkedLines(session, copied))
  return awaited
}

async function extending(
  session: Session,
  text: string,
  requested: ChangeRequest,
): Promise<ChangeRequest> {
  if (requested.ops.length > 0) {
    throw usage('--extend alters no value.', 'Propose the other values as a change of their own.')
  }
  const client = await session.client()
  const { change, opened } = await readChange(session, client, text, { showsDiff: false })
  const { end } = change
  const id = shortId(change.changeId)
  if (end?.state === 'running') {
    // Whether it needs stages is decided when it is composed.
    const { isUnstaged: _isUnstaged, ...same } = await requestOfExtension(client, {
      change,
      opened,
    })
    return mergeRequests(same, requested)
  }
  if (end === undefined) {
    throw badInput(
      `Change ${id} is no running temporary change.`,
      '`countersign status` lists those.',
    )
  }
  const advice = {
    planned: `It is not active yet. To alter its length: countersign revise ${id} --for 4h`,
    extended: 'Extend that one.',
    ended: `To set its values again: countersign propose --like ${id}`,
  }
  throw badInput(`Change ${id} ${endText(end, timeText)}.`, advice[end.state])
}

/** The copy gets the reason for a change, so its author should also see the reason against it. */
async function warnOfObjection(
  { client, cluster, output }: Session,
  change: ChangeView,
): Promise<void> {
  const objection = objectionIn(change)
  if (objection?.kind === 'rejected') output.warn(escapeLine(objection.text))
  if (!isRolledBack(change)) return
  const reasons = new Reasons(await client(), (await cluster()).clusterId)
  const { rollbackReason } = await reasons.ofChange(change.changeId)
  output.warn(
    escapeLine(withReason(`Change ${shortId(change.changeId)} was rolled back.`, rollbackReason)),
  )
}
