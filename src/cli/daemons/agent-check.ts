/** `countersign agent --check`: runs the plan's check on open changes. It writes none of the service's files. */
import { documentsIn } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { findChangeId } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { Checks, readsChange, type CheckEvent } from '../../daemons/check/index.js'
import type { AgentPlan } from '../../daemons/file-agent/index.js'
import { whyNotConfined } from '../../daemons/sandbox/index.js'
import { peekKeyFile } from '../local-files.js'
import { failureJson } from '../output.js'
import { defaultKeyFile } from '../people/own-key.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { failureText } from './failure-line.js'
import { findKeyPlaces } from './key-places.js'

interface Options {
  readonly once?: true
  readonly recheck?: string
}

export async function runChecks(
  session: Session,
  plan: AgentPlan,
  options: Options,
): Promise<void> {
  const { output, environment } = session
  const { check } = plan
  if (check === undefined) {
    throw badInput(
      'The plan has no check.',
      'Add check: {name: nginx, run: [nginx, -t, -p, ., -c, nginx.conf]}. See docs/reference/trials.md#checks.',
    )
  }
  const { signer } = await session.signer()
  const author = await session.author()
  const client = await session.client({ proven: true, requireIdentity: true })
  const keyFile = session.options.key ?? defaultKeyFile(session, author.person)
  const keyText = await peekKeyFile(session.resolve(keyFile))
  const confinement = { hidden: await findKeyPlaces(session, keyFile, plan.identityFile) }
  const why = (await readsChange(check, environment.variables))
    ? 'It uses CHECK_CHANGE or CHECK_REVISION, so no test shows what it needs.'
    : await whyNotConfined(confinement, environment.variables)
  output.warn(why === undefined ? confinedWarning : unconfinedWarning(why))
  const { stop, done } = session.abortOnInterrupt()
  const runner = new Checks({
    client,
    author,
    signer,
    keyText,
    confinement: why === undefined ? confinement : undefined,
    plan: { ...plan, check },
    variables: environment.variables,
    signal: stop.signal,
    report: (event) => {
      printEvent(session, check.name, event, options)
    },
  })
  try {
    if (options.recheck !== undefined) {
      await runner.recheck(await findChangeId(client, options.recheck))
      return
    }
    if (!(await isRequired(client, check.name, author.person))) {
      output.warn(
        `No rule requires the check ${escapeLine(check.name)} from ${author.person}. See \`countersign policy show\`.`,
      )
    }
    if (options.once === true) {
      if ((await runner.once()) > 0) return
      output.result({ event: 'idle' }, () => [`no change waits for ${escapeLine(check.name)}`])
      return
    }
    environment.runAs('daemon')
    output.note(`Running the check ${escapeLine(check.name)} as ${author.person}.`)
    await runner.follow()
  } finally {
    done()
  }
}

const trialAdvice =
  'A trial is isolated: add `trial: true` to the plan of an invited service. See docs/reference/trials.md#replace-a-check-with-a-trial'

const confinedWarning = `This check is only partly isolated. Its command runs on unapproved content, and can use the network and read this machine's files, except the runner's keys. ${trialAdvice}`

function unconfinedWarning(why: string): string {
  return `This check is not isolated. Its command runs on unapproved content, and can write files, use the network and read the runner's keys. ${escapeLine(why)} ${trialAdvice}`
}

/** A mistyped name would otherwise look like a runner with nothing to do. An error here is left to the runner. */
async function isRequired(
  client: CountersignClient,
  name: string,
  person: string,
): Promise<boolean> {
  const policies = await client.list('/sys/policies/').catch(() => undefined)
  if (policies === undefined) return true
  return documentsIn('policy', policies.value)
    .flatMap(({ rules }) => rules)
    .flatMap(({ checks = [] }) => checks)
    .some((check) => check.name === name && check.by.includes(person))
}

function printEvent(session: Session, check: string, event: CheckEvent, options: Options): void {
  const { output, environment } = session
  if (event.kind === 'unconfined') {
    output.warn(unconfinedWarning('With the active values, it works only without bubblewrap.'))
    return
  }
  if (event.kind !== 'signed') {
    const [name, about, line] =
      event.kind === 'away'
        ? ['resuming', {}, 'Cannot read the open changes. Retrying.']
        : [
            'unchecked',
            { changeId: event.changeId },
            `Nothing signed for ${shortId(event.changeId)}.`,
          ]
    printTrouble(session, { event: name, ...about }, line, event.error)
    return
  }
  const { changeId, revision } = event.change
  const { passed, text, output: lines, isConfidential } = event.outcome
  const outcome = passed ? 'pass' : 'fail'
  // Output that may quote a secret stays out of logs too. Who asks at a terminal can read the runner's files anyway.
  const isAsked = options.recheck !== undefined && environment.stdout.isTerminal && !output.json
  const shown = isConfidential && !isAsked ? [] : lines
  output.result(
    { event: 'checked', changeId, revision, check, outcome, text, output: shown },
    () => [
      `${outcome} ${shortId(changeId)} revision ${revision}: ${escapeLine(text)}`,
      ...(shown.every((line) => text.includes(line.trim())) ? [] : shown).map(
        (line) => `  ${escapeLine(line)}`,
      ),
    ],
  )
}

function printTrouble(
  { output }: Session,
  event: object,
  line: string,
  error: CountersignError,
): void {
  output.warn(`${line} ${failureText(error)}`)
  if (output.json) output.result({ ...event, error: failureJson(error) }, () => [])
}
