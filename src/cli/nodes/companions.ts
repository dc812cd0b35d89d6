/** The changes that go with the change of a node. People and nodes are different kinds of change, so one cannot hold both. */
import { CountersignError } from '../../base/errors.js'
import { proposeOps } from '../changes/propose-change.js'
import { failureJson, type Output } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export interface Companion {
  /** Its name in the JSON. */
  readonly field: 'keys' | 'services' | 'autopilot'
  /** Takes the id of the node's change. Returns that of its own, or undefined if none is needed. */
  propose(changeId: string): Promise<string | undefined>
  /** If it fails: what was not proposed, and what to do. */
  readonly subject: string
  readonly otherwise: string
}

interface Proposed {
  readonly changeIds: readonly string[]
  readonly json: object
}

/** The node's change has been proposed already, so no failure here may make its command fail. */
export async function proposeCompanions(
  { output }: Session,
  nodeChangeId: string,
  companions: readonly Companion[],
): Promise<Proposed> {
  const changeIds: string[] = []
  const json: Partial<Record<Companion['field'], object>> = {}
  for (const companion of companions) {
    try {
      const changeId = await companion.propose(nodeChangeId)
      if (changeId === undefined) continue
      changeIds.push(changeId)
      json[companion.field] = { changeId }
    } catch (thrown) {
      const error = CountersignError.from(thrown)
      output.note(
        `${companion.subject} was not proposed: ${escapeLine(error.message)}`,
        companion.otherwise,
      )
      json[companion.field] = { error: failureJson(error) }
    }
  }
  return { changeIds, json }
}

/** Shows the change on stderr, because scripts read the id of the node's change from stdout. */
export async function proposeAside(
  session: Session,
  plan: Parameters<typeof proposeOps>[1],
): Promise<string | undefined> {
  const { output } = session
  const result: Output['result'] = (_value, lines) => output.note(lines())
  const [proposed] = await proposeOps({ ...session, output: { ...output, result } }, plan)
  return proposed?.changeId
}
