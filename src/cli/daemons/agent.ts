import { Option, type Command } from 'commander'
import type { CountersignError } from '../../base/errors.js'
import { usage } from '../../base/failures.js'
import { freshText } from '../../client/api/follow/index.js'
import {
  hasStamp,
  openMemory,
  openStampKey,
  readPlan,
  runAgent,
  templatesOf,
  type AgentEvent,
  type AgentPlan,
} from '../../daemons/file-agent/index.js'
import { ReleaseInstaller } from '../../daemons/kubernetes/apply/index.js'
import type { OpenSession } from '../command-module.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'
import {
  addReaderOptions,
  artifactOption,
  readerOf,
  reportedArtifact,
  type ReaderOptions,
} from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { findMemoryFile } from './service-state.js'
import { failureText } from './failure-line.js'
import {
  actAsService,
  claimReplicaName,
  findService,
  requireJoinedForTrials,
  type JoinedService,
} from './as-service.js'
import { readTextFile } from '../../domain/formats/index.js'

interface Options extends ReaderOptions {
  readonly artifact?: string
  readonly once?: true
  readonly reload: boolean
  readonly check?: true
  readonly recheck?: string
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .argument('<file>', 'the plan: files, templates and reload command, or a release (YAML)')
    .option(...artifactOption)
    .option('--once', 'update the files or the release, or check the changes that wait, and exit')
    .option('--no-reload', 'write the files, but do not reload the service')
    .addOption(
      // A check tries the latest values, and not those of one replica.
      new Option(
        '--check',
        "write nothing: run the plan's trial or check on open changes",
      ).conflicts(['unit', 'label']),
    )
    .option('--recheck <change>', "run the plan's trial or check on this change again")
    .addHelpText('after', remarks)
    .action(async (file: string, options: Options) => {
      const { reload } = options
      const session = open()
      const forTrials = options.check === true || options.recheck !== undefined
      const { reload: planned, ...writing } = await readPlan(session.resolve(file), { forTrials })
      if (forTrials && writing.trial === undefined) {
        await runChecks(session, writing, options)
        return
      }
      const plan = reload && planned !== undefined ? { ...writing, reload: planned } : writing
      if (plan.release !== undefined && !reload) {
        throw usage('--no-reload is for files, and this plan applies a release.', 'Leave it out.')
      }
      const reads = templatesOf(plan).flatMap((template) => template.reads)
      const { joined, startWithinMs } = await (forTrials ? findService : actAsService)(session, {
        reads: reads.length > 0 ? reads : [plan.prefix],
        name: plan.service,
        nodeFile: nodeFileOf(plan),
      })
      // A check runner can share the plan of a service that has a trial.
      if (forTrials && joined === undefined && plan.check !== undefined)
        return runChecks(session, await readPlan(session.resolve(file)), options)
      const isUsual = plan.memory === `${session.resolve(file)}.memory`
      const memory =
        joined && isUsual ? await findMemoryFile(session, joined.id, plan.memory) : plan.memory
      const scope = joined && [...new Set([...(joined.defaultPrefixes ?? []), ...joined.prefixes])]
      const placed = { ...plan, memory, scope }
      const live = async (): Promise<void> => {
        const replica = joined && {
          unit: options.unit ?? (await claimReplicaName(session, joined)),
        }
        const opened = await withIdentity(placed, joined)
        const skipsReload = !reload && planned !== undefined
        await install(session, opened, { ...options, ...replica, skipsReload }, startWithinMs)
      }
      if (plan.trial === undefined || (options.once === true && !forTrials)) return live()
      const { programOfPlan, tryAlone, tryBeside } = await import('./trials.js')
      const tried = { ...placed, service: requireJoinedForTrials(joined).id }
      const program = programOfPlan(tried, plan.trial, session.environment.variables)
      const trials = { session, program, nodeFile: nodeFileOf(tried) }
      return forTrials ? tryAlone(trials, options) : tryBeside(trials, live)
    })
}

/** Checks load a library for certificates, which an agent that installs files does not need. */
async function runChecks(session: Session, plan: AgentPlan, options: Options): Promise<void> {
  const checks = await import('./agent-check.js')
  await checks.runChecks(session, plan, options)
}

/** The name goes with the identity, because only the values that are sealed for that name are opened. */
async function withIdentity(
  plan: AgentPlan,
  joined: JoinedService | undefined,
): Promise<AgentPlan> {
  if (plan.identities !== undefined || joined?.identityFile === undefined) return plan
  return { ...plan, service: joined.id, identities: await readTextFile(joined.identityFile) }
}

const nodeFileOf = ({ memory }: AgentPlan): string => `${memory}.nodes`

async function install(
  session: Session,
  plan: AgentPlan,
  options: Options & { readonly skipsReload: boolean },
  startWithinMs: number,
): Promise<void> {
  const { output, environment } = session
  const warn = (problem: string | CountersignError): void => {
    output.warn(typeof problem === 'string' ? escapeLine(problem) : failureText(problem))
  }
  const { clusterId } = await session.cluster()
  const memory = await openMemory(plan, clusterId, warn)
  const stampKey = hasStamp(plan) ? await openStampKey(plan.memory, warn) : undefined
  const upstreams = await session.upstreams(nodeFileOf(plan))
  const client = await session.client({ proven: true, requireIdentity: true })
  // Without --unit, the whole service counts as one rollout replica.
  const { reader = { unit: plan.service } } = readerOf({ unit: plan.service, ...options })
  const { readAs } = await session.readAs()
  const { release } = plan
  const isOnce = options.once === true
  if (!isOnce) environment.runAs('daemon')
  const aside = await environment.connect(upstreams.place)
  try {
    await runAgent({
      plan: { ...plan, ...(stampKey && { stampKey }) },
      memory,
      client,
      upstreams,
      aside,
      reader,
      artifact: reportedArtifact(options, environment.variables),
      isOnce,
      skipsReload: options.skipsReload,
      startWithinMs,
      warn,
      createInstaller:
        release && ((shared, end) => new ReleaseInstaller({ ...shared, release, end })),
      // A key that may ask its owner cannot sign a heartbeat every few seconds.
      key: readAs?.signer.mayAskOwner === true ? undefined : readAs,
      variables: environment.variables,
      wallMs: () => environment.wallMs(),
      onInterrupt: (listener) => environment.onInterrupt(listener),
      report: (event) => {
        printEvent(output, plan, event)
      },
    })
  } finally {
    aside.close()
  }
}

const remarks = `
It writes only verified values. If the plan's check or the service rejects them,
the previous files stay. With --json each event is one line; result.event is placed,
kept, failing, reverted, resuming or fresh. With --as it reports to the cluster.
Plan and templates: docs/guides/file-agent.md

A plan with release applies a target's release with kubectl; result.event is
applying, deleted, applied, refused, failing, idle, resuming or fresh.
See docs/guides/releases.md#apply-it

A plan with trial also tries proposed changes, isolated. See docs/guides/trials.md

With --check it signs pass or fail for each open change whose rule requires the
check; result.event is checked, unchecked, idle or resuming. See docs/reference/trials.md#checks`

function printEvent(output: Output, plan: AgentPlan, event: AgentEvent): void {
  if (!('error' in event)) {
    output.result(event, () => linesOf(event, plan).map(escapeLine))
    return
  }
  const { error } = event
  output.warn(
    event.event === 'resuming'
      ? escapeLine(`${error.message} (${error.code})`)
      : failureText(error),
  )
  if (output.json) output.result({ ...event, error: failureJson(error) }, () => [])
}

function linesOf(
  event: Exclude<AgentEvent, { readonly error: unknown }>,
  plan: AgentPlan,
): string[] {
  const index = `index ${event.revision}`
  const target = plan.release?.target ?? ''
  switch (event.event) {
    case 'placed':
      return event.files.length === 0
        ? [`up to date with ${index}`]
        : event.files.map((file) => `wrote ${file} (${index})`)
    case 'applying':
      return [`applying the release of ${target} (${index})`]
    case 'deleted':
      return [`deleted ${event.object}`]
    case 'applied':
      return [`rolled out the release of ${target} (${index})`]
    case 'fresh':
      return [freshText]
    case 'idle':
      return [`${target} has no release`]
  }
}
