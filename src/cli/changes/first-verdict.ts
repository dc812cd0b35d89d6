/** Stays with a person who has rolled back until the first replica has tried the old values, which may have stopped working. */
import { pause } from '../../base/backoff.js'
import { adoptionIfKnown } from '../../client/changes/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { Session } from '../session.js'

const everyMs = 500
/** A program that does not become healthy has its verdict after 30 s, unless its unit allows more. */
const waitMsMax = 45_000

export async function afterFirstVerdict(session: Session, first: Adoption): Promise<Adoption> {
  const { output, environment } = session
  // A replica in the library shows new values before their verdict. The next one takes them only if that was good.
  const isOpen = ({ applied, states, nextSteps }: Adoption): boolean =>
    (states.pending ?? 0) > 0 && applied <= first.applied + 1 && nextSteps === undefined
  // A script goes on at once, and has --wait for this.
  if (!environment.stderr.isTerminal || !isOpen(first)) return first
  output.note('Waiting for the first replica to try the old values. Ctrl-C ends only this wait.')
  const client = await session.client()
  const { stop, done } = session.abortOnInterrupt()
  const endMs = performance.now() + waitMsMax
  let adoption = first
  try {
    while (isOpen(adoption) && performance.now() < endMs && !stop.signal.aborted) {
      await pause(everyMs, stop.signal)
      adoption = (await adoptionIfKnown(client, first.changeId)) ?? adoption
    }
  } finally {
    done()
  }
  return adoption
}
