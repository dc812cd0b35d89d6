/**
 * The performance goals, and the check of measurements against them. Every goal is a ratio to a baseline from the same
 * run, because absolute times differ by a factor of two between similar machines.
 */

type Unit = 'ms' | '/s' | 'MiB' | '%' | 'entries'

export interface Goal {
  readonly what: string
  readonly unit: Unit
  /** The name of the baseline, which is measured in the same unit. */
  readonly beside: string
  /** The goal as a multiple of the baseline. It is a minimum for rates, and a maximum for everything else. */
  readonly bound: number
}

const goal = (what: string, unit: Unit, bound: number, beside = 'etcd'): Goal => ({
  what,
  unit,
  bound,
  beside,
})

const singleCalls = goal("the same as single calls, like etcd's", '/s', 1)

export const goals = {
  exec: goal('start of `exec`, 200 values', 'ms', 6, 'bare Node'),
  library: goal('start of the library, 200 values', 'ms', 6, 'bare Node'),
  execMemory: goal('memory of `exec`, 200 values', 'MiB', 1.6, 'bare Node'),
  libraryMemory: goal('memory of the library, 200 values', 'MiB', 1.6, 'bare Node'),
  execOfMany: goal('start of `exec`, 10,000 values', 'ms', 6, 'bare Node'),
  libraryOfMany: goal('start of the library, 10,000 values', 'ms', 6, 'bare Node'),
  execMemoryOfMany: goal('memory of `exec`, 10,000 values', 'MiB', 1.6, 'bare Node'),
  libraryMemoryOfMany: goal('memory of the library, 10,000 values', 'MiB', 1.6, 'bare Node'),
  get: goal('`get`, start to exit', 'ms', 4, 'bare Node'),
  approve: goal('`approve`, start to exit', 'ms', 5, 'bare Node'),
  up: goal('`up`, until a leader serves', 'ms', 2, 'restart of etcd'),
  // A change is three commands. Its goals follow from the long-term ones of a command: twice a put's time, half its rate.
  change: goal('a whole change, until a watcher has it', 'ms', 6, 'etcd put'),
  changeCpu: goal('its processor time, in all processes', 'ms', 100, 'signature check'),
  changeEntries: goal('its log entries, with steps 1 s apart', 'entries', 1, 'commands'),
  agent: goal("approval to a service's file", 'ms', 8, '`etcdctl watch`'),
  verifiedWatch: goal('approval to a verified watch', 'ms', 3, '`etcdctl watch`'),
  command: goal('one command, one client', 'ms', 3, 'etcd put'),
  commands: goal('commands, 64 clients', '/s', 0.35, 'etcd puts'),
  changes: goal('whole changes, 32 at once', '/s', 0.17, 'etcd puts'),
  reads16: goal('linearizable reads, 16 clients, shared stream', '/s', 1.2),
  singleReads16: singleCalls,
  reads64: goal('linearizable reads, 64 clients, shared stream', '/s', 1.2),
  singleReads64: singleCalls,
  reads256: goal('linearizable reads, 256 clients, shared stream', '/s', 1.2),
  singleReads256: singleCalls,
  restartFollower: goal('restart of a follower', 'ms', 1.5),
  restartAll: goal('restart of all, until a write', 'ms', 2),
  killed: goal('killed leader, until a commit', 'ms', 0.05),
  frozen: goal('frozen leader, until a commit', 'ms', 0.45),
  memory: goal('memory of a node after the load', 'MiB', 2),
  idle: goal('idle node, share of a core', '%', 1),
  commandOfHistory: goal('processor time of a command', 'ms', 1.2, 'at 10,000'),
  memoryOfHistory: goal('memory of a node', 'MiB', 1.2, 'at 10,000'),
  restartOfHistory: goal('restart of a node', 'ms', 1.2, 'at 10,000'),
  catchUpOfHistory: goal('catching up, for each 10,000,', 'ms', 1.2, 'at 10,000'),
} as const satisfies Readonly<Record<string, Goal>>

export type GoalName = keyof typeof goals

export interface Measured {
  readonly value: number
  readonly beside?: number | undefined
  /** The length of the log, for goals that depend on it. */
  readonly entries?: number
}

export type Measurements = Partial<Readonly<Record<GoalName, Measured>>>

export interface Row {
  readonly name: GoalName
  readonly goal: Goal
  /** This field and the next two are null if not measured. */
  readonly value: number | null
  readonly beside: number | null
  readonly isMet: boolean | null
}

export function checkGoals(measurements: Measurements): readonly Row[] {
  return (Object.keys(goals) as GoalName[]).map((name) => {
    const entries = measurements[name]?.entries
    const at = entries === undefined ? '' : ` at ${entries.toLocaleString('en-US')} entries`
    const goal = { ...goals[name], what: goals[name].what + at }
    const value = finite(measurements[name]?.value)
    const beside = finite(measurements[name]?.beside)
    if (value === null || beside === null) return { name, goal, value, beside, isMet: null }
    const bound = goal.bound * beside
    return { name, goal, value, beside, isMet: isRate(goal) ? value >= bound : value <= bound }
  })
}

/** Returns the lines of the Markdown table in docs/performance.md. */
export function tableOf(rows: readonly Row[]): readonly string[] {
  const head = ['measure', 'Countersign', 'beside it', 'ratio', 'goal', 'met']
  const body = rows.map(cellsOf)
  const widths = head.map((_, at) =>
    Math.max(...[head, ...body].map((cells) => cells[at]?.length ?? 0)),
  )
  return [head, widths.map((width) => '-'.repeat(width)), ...body].map(
    (cells) => `| ${cells.map((cell, at) => cell.padEnd(widths[at] ?? 0)).join(' | ')} |`,
  )
}

function cellsOf({ goal, value, beside, isMet }: Row): readonly string[] {
  return [
    goal.what,
    value === null ? '' : amount(value, goal.unit),
    beside === null ? goal.beside : `${goal.beside}: ${amount(beside, goal.unit)}`,
    value === null || beside === null ? '' : (value / beside).toFixed(2),
    `${isRate(goal) ? 'at least' : 'at most'} ${goal.bound}`,
    isMet === null ? 'not measured' : isMet ? 'yes' : 'no',
  ]
}

function amount(value: number, unit: Unit): string {
  const maximumFractionDigits = value < 2 ? 2 : value < 100 ? 1 : 0
  const digits = value.toLocaleString('en-US', { maximumFractionDigits })
  if (unit === 'entries') return digits
  return unit === '/s' ? `${digits}/s` : `${digits} ${unit}`
}

const isRate = ({ unit }: Goal): boolean => unit === '/s'

const finite = (value: number | undefined): number | null =>
  value !== undefined && Number.isFinite(value) ? value : null
