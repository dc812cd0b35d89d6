/** The trials of `exec` and `agent`: beside the live service, alone (`--check`), or of one change (`--recheck`). */
import { limits, trialName } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { findChangeId } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { coveringPaths } from '../../daemons/runner/index.js'
import {
  findIsolation,
  runWorker,
  whyNotBesideService,
  type Isolation,
} from '../../daemons/sandbox/index.js'
import {
  followTrials,
  listDueTrials,
  observerOf,
  trialMsMax,
  tryChange,
  type TriedProgram,
} from '../../daemons/trial/index.js'
import { trialKeyFileOf } from '../joined-services.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { failureText } from './failure-line.js'
import { connectToNodes, findHiddenPlaces, noKeyFailure, openTrialKey } from './trial-access.js'

export { programOfExec, programOfPlan } from '../../daemons/trial/index.js'

interface Trials {
  readonly session: Session
  readonly program: TriedProgram
  /** Where the replica keeps the nodes that it learns. */
  readonly nodeFile: string | undefined
}

/** Tries changes for as long as `live` runs. No trouble of theirs reaches the live service. */
export async function tryBeside<Result>(
  trials: Trials,
  live: () => Promise<Result>,
): Promise<Result> {
  const { session, nodeFile } = trials
  const stop = new AbortController()
  const following = (async () => {
    const client = await connectToNodes(session, { nodeFile, ...(await session.readAs()) })
    await follow({ ...trials, isBesideService: true }, client, stop.signal, (said) => {
      if (session.output.json) session.environment.stdout.write(said)
      else note(session, said.split('\n', 1).join())
    }).finally(() => {
      client.close()
    })
  })().catch((thrown: unknown) => {
    session.output.warn(`no changes are tried. ${failureText(CountersignError.from(thrown))}`)
  })
  try {
    return await live()
  } finally {
    stop.abort()
    await following
  }
}

/** Runs no live service, and opens no key but the one for trials. */
export async function tryAlone(
  trials: Trials,
  {
    check,
    recheck,
    once,
  }: { readonly check?: true; readonly recheck?: string; readonly once?: boolean },
): Promise<void> {
  const { session, program, nodeFile } = trials
  const { output, environment } = session
  const { author, signer } = await openTrialKey(session, program.service)
  const isolation = await findIsolation(environment.variables)
  if (isolation.kind === 'missing')
    throw badInput('Nothing is tried without isolation.', isolation.why)
  const client = await connectToNodes(session, {
    nodeFile,
    readAs: { ...author, signer, isRequired: true },
  })
  const {
    stop: { signal },
    done,
  } = session.abortOnInterrupt()
  try {
    if (recheck === undefined && once !== true) {
      environment.runAs('daemon')
      output.note(`Trying the changes of ${program.service}.`)
      await follow(trials, client, signal, (said) => environment.stdout.write(said))
      return
    }
    const due =
      recheck === undefined
        ? await listDueTrials({ client, ...leaseOf(program) })
        : [await findChangeId(client, recheck)]
    if (due.length === 0) output.result({ event: 'idle' }, () => ['no change waits for a trial'])
    const hidden = [
      ...program.view.hidden,
      ...(await findHiddenPlaces(session, program.view.folders)),
    ]
    const observe = observerOf(
      isolation,
      { ...program, view: { ...program.view, hidden } },
      { isLive: check !== true },
    )
    for (const changeId of due) {
      const signed = await tryChange({ client, program, observe, author, signer, signal }, changeId)
      output.result({ event: 'checked', check: trialName, ...signed }, () =>
        `trial of ${shortId(changeId)} revision ${signed.revision}: ${signed.text}`
          .split('\n')
          .map((line, at) => `${at === 0 ? '' : '  '}${escapeLine(line)}`),
      )
    }
  } finally {
    done()
    client.close()
  }
}

function leaseOf({ id, reading }: TriedProgram): { program: string; reads: readonly string[] } {
  return { program: id, reads: coveringPaths(reading.reads, limits.checkReadsMax) }
}

function note({ output }: Session, safeText: string): void {
  output.note(`countersign: ${safeText}`)
}

/** The worker has a minute more than its trial, to read the change and sign the result. */
const workerMsMax = trialMsMax + 60_000

function follow(
  { session, program, isBesideService = false }: Trials & { readonly isBesideService?: boolean },
  client: CountersignClient,
  signal: AbortSignal,
  print: (said: string) => void,
): Promise<void> {
  const variables = { ...session.environment.variables, COUNTERSIGN_AS: program.service }
  return followTrials({
    client,
    signal,
    ...leaseOf(program),
    obstacle: obstacleFinder(session, program.service, isBesideService),
    note: (text) => {
      note(session, escapeLine(text))
    },
    tryChange: async (changeId, stopped) => {
      print(
        await runWorker({
          words: workerWords(changeId),
          variables,
          timeoutMs: workerMsMax,
          signal: stopped,
        }),
      )
    },
  })
}

/** The worker is this command again, so that a person can repeat exactly what it does. */
function workerWords(changeId: string): readonly string[] {
  const words = process.argv.slice(1)
  const end = words.includes('--') ? words.indexOf('--') : words.length
  return words.toSpliced(end, 0, '--recheck', changeId)
}

const isolationRetryMs = 60_000

/** It keeps looking, so that a new key or a newly installed bubblewrap needs no restart of the service. */
function obstacleFinder(
  session: Session,
  service: string,
  isBesideService: boolean,
): () => Promise<'no-isolation' | 'no-key' | undefined> {
  const noted = new Set<string>()
  const noteOnce = (text: string): void => {
    if (!noted.has(text)) note(session, `No changes are tried here. ${text}`)
    noted.add(text)
  }
  let isIsolated = false
  let lookAtMs = 0
  return async () => {
    if (!(await exists(trialKeyFileOf(session.directory, service)))) {
      noteOnce(failureText(noKeyFailure(service)))
      return 'no-key'
    }
    if (!isIsolated && performance.now() >= lookAtMs) {
      const why = isBesideService ? whyNotBesideService() : undefined
      const isolation: Isolation =
        why === undefined
          ? await findIsolation(session.environment.variables)
          : { kind: 'missing', why }
      lookAtMs = performance.now() + isolationRetryMs
      if (isolation.kind === 'missing') noteOnce(escapeLine(isolation.why))
      else isIsolated = true
    }
    return isIsolated ? undefined : 'no-isolation'
  }
}
