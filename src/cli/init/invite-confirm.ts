/** Decides when the people and nodes that have joined become the cluster. */
import { CountersignError } from '../../base/errors.js'
import { badInput, cancelled } from '../../base/failures.js'
import { checkNodeEndpoints } from '../../tasks/provisioning/index.js'
import type { Session } from '../session.js'
import type { Desk } from './invite-desk.js'
import { codeIn, type Roster } from './invite-roster.js'
import { refuseUnfit, type InitSettings, type RuleSettings } from './settings.js'
import { summaryLines } from './summary.js'

const notCreated = 'Nothing was created.'

/** Nobody compares codes here, so any doubt stops the founding. */
export async function awaitExpected(
  session: Session,
  desk: Desk,
  rules: RuleSettings,
): Promise<InitSettings> {
  const { roster } = desk
  await desk.until(
    () => roster.conflict() !== null || roster.missing().length === 0,
    () => `${notCreated} Still missing: ${roster.missing().join(', ')}.`,
  )
  const settings = { ...rules, ...roster.members() }
  const problem = problemWith(roster, settings)
  if (problem !== null) {
    throw badInput(
      `${problem} ${notCreated}`,
      'Ask for the right fingerprints, and run this again with names, such as --expect-people bob=FINGERPRINT,carol,dave.',
    )
  }
  const listed = session.output.detail === 'brief' ? desk.announced : undefined
  session.output.note(summaryLines(settings, session.directory, listed))
  return settings
}

/** Returns exactly the list that was shown, whatever arrives meanwhile. Returns null if the founder gives up. */
export async function confirmArrivals(
  session: Session,
  desk: Desk,
  rules: RuleSettings,
): Promise<InitSettings | null> {
  const { output } = session
  const { roster } = desk
  const ask = async (question: string): Promise<string> => {
    const text = await session.environment.ask(`${question} `)
    if (text === null)
      throw cancelled(`Interrupted. ${notCreated} Run the same command again to continue.`)
    desk.refuseIfEnded(notCreated)
    return text.trim()
  }
  output.note('Press Enter when everybody is here.')
  await ask('')
  for (;;) {
    const settings = { ...rules, ...roster.members() }
    const problem = problemWith(roster, settings)
    output.note(
      summaryLines(settings, session.directory),
      problem ??
        'Have each person read you their fingerprint, and that of their node. Anybody who has the invitation can use any name.',
      'Type a fingerprint to remove it, "no" to end the invitation, or press Enter to see the list again.',
    )
    const answer = await ask(
      problem === null
        ? 'If every fingerprint is right, type "yes" to create the cluster:'
        : 'Not ready:',
    )
    if (/^no$/i.test(answer)) return null
    // The short codes were confirmed, so a rival that has arrived since does not matter.
    if (/^y(es)?$/i.test(answer) && problem === null) return settings
    const code = codeIn(answer)
    if (code === null) continue
    const outcome = roster.toggle(code)
    output.note(
      outcome === null ? `No request has the fingerprint ${code}.` : `${code} ${outcomes[outcome]}`,
    )
    await desk.save()
    desk.wake()
  }
}

const outcomes = {
  removed: 'is removed. If that was a mistake, type it again.',
  allowed: 'may join again.',
} as const

function problemWith(roster: Roster, settings: InitSettings): string | null {
  const conflict = roster.conflict()
  if (conflict !== null) return conflict
  const missing = roster.missing()
  if (missing.length > 0) return `Still missing: ${missing.join(', ')}.`
  try {
    refuseUnfit(settings)
    checkNodeEndpoints(settings.places)
    return null
  } catch (thrown) {
    if (thrown instanceof CountersignError) return thrown.message
    throw thrown
  }
}
