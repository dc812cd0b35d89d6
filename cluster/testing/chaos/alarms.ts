/** Checks for false alarms: a node may only raise an alarm that the injected fault explains. */
import type { Check } from './check.js'

interface Alarm {
  /** Matches a line of a node's log. */
  readonly line: RegExp
  /** The nemeses that explain this alarm. */
  readonly causes: readonly string[]
}

const alarms: Readonly<Record<string, Alarm>> = {
  forgery: { line: /wrote an unchecked command/, causes: [] },
  damage: { line: /_DAMAGED|GUARD_LOST/, causes: ['byte-flip'] },
  'a fork': { line: /DIVERGED|_CONTRADICTED|RAFT_SAFETY_VIOLATION/, causes: [] },
  'an older disk': { line: /_SET_BACK/, causes: ['image-back', 'copied-folder'] },
  'a copy': { line: /NODE_COPIED/, causes: ['copied-folder'] },
}

interface LoggingNode {
  readonly id: string
  log(): string
}

export function alarmCheck(nemesis: string, nodes: readonly LoggingNode[]): Check {
  const unexplained = Object.entries(alarms).filter(([, { causes }]) => !causes.includes(nemesis))
  const raised = nodes.flatMap((node) => {
    const lines = node.log().split('\n')
    return unexplained.flatMap(([name, { line }]) => {
      const said = lines.find((each) => line.test(each))
      return said === undefined ? [] : [`${node.id} reports ${name}: ${said}`]
    })
  })
  return { name: 'no false alarm', holds: raised.length === 0, fact: raised[0] ?? 'none' }
}
