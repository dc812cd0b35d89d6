/** What a person or a service waits for, the goal for each, and whether a measurement meets it. */

type Unit = 'ms' | '/s' | 'MiB' | '%' | 'entries'

export interface Goal {
  readonly what: string
  readonly unit: Unit
  /** What is measured beside it in the same run. */
  readonly beside?: 'etcd' | 'etcdctl' | 'Node'
  /** In the unit; with `isRatio`, as a multiple of what is beside it. Rates must reach it, all else stay within it. */
  readonly bound: number
  readonly isRatio?: true
}

const timesEtcd = (bound: number) => ({ beside: 'etcd', bound, isRatio: true }) as const

export const goals = {
  approve: {
    what: '`approve`, start to exit',
    unit: 'ms',
    beside: 'Node',
    bound: 3,
    isRatio: true,
  },
  up: { what: '`up`, until a leader serves', unit: 'ms', bound: 2000 },
  change: { what: 'a whole change', unit: 'ms', bound: 10 },
  changeCpu: { what: '  its processor time, all processes', unit: 'ms', bound: 10 },
  changeEntries: { what: '  its log entries, steps 1 s apart', unit: 'entries', bound: 3 },
  agent: { what: "approval to a service's file", unit: 'ms', beside: 'etcdctl', bound: 40 },
  verifiedWatch: { what: 'approval to a verified watch', unit: 'ms', bound: 15 },
  command: { what: 'one command, one client', unit: 'ms', beside: 'etcd', bound: 3 },
  commands: { what: 'commands, 64 clients', unit: '/s', ...timesEtcd(0.5) },
  changes: { what: 'whole changes, 32 at once', unit: '/s', bound: 500 },
  reads16: { what: 'linearizable reads, 16 clients', unit: '/s', ...timesEtcd(1.2) },
  reads64: { what: 'linearizable reads, 64 clients', unit: '/s', ...timesEtcd(1.2) },
  reads256: { what: 'linearizable reads, 256 clients', unit: '/s', ...timesEtcd(1.2) },
  restartFollower: { what: 'restart of a follower', unit: 'ms', ...timesEtcd(1) },
  restartAll: { what: 'restart of all, until a write', unit: 'ms', ...timesEtcd(1) },
  killed: { what: 'killed leader, until a commit', unit: 'ms', beside: 'etcd', bound: 50 },
  frozen: { what: 'frozen leader, until a commit', unit: 'ms', beside: 'etcd', bound: 500 },
  memory: { what: 'memory of a node after the load', unit: 'MiB', ...timesEtcd(1) },
  memoryOfMillion: { what: '  with 1,000,000 entries', unit: 'MiB', bound: 500 },
  idle: { what: 'idle node, share of a core', unit: '%', bound: 1 },
} as const satisfies Readonly<Record<string, Goal>>

export type GoalName = keyof typeof goals

export interface Measured {
  readonly value: number
  readonly beside?: number | undefined
}

export type Measurements = Partial<Readonly<Record<GoalName, Measured>>>

export interface Row {
  readonly name: GoalName
  readonly goal: Goal
  /** Null, here and below: not measured. */
  readonly value: number | null
  readonly beside: number | null
  readonly isMet: boolean | null
}

export function judge(measurements: Measurements): readonly Row[] {
  return (Object.keys(goals) as GoalName[]).map((name) => {
    const goal: Goal = goals[name]
    const value = finite(measurements[name]?.value)
    const beside = finite(measurements[name]?.beside)
    const scale = goal.isRatio ? beside : 1
    if (value === null || scale === null) return { name, goal, value, beside, isMet: null }
    const bound = goal.bound * scale
    return { name, goal, value, beside, isMet: isRate(goal) ? value >= bound : value <= bound }
  })
}

export function tableOf(rows: readonly Row[]): readonly string[] {
  const lines = [['', 'measured', 'beside it', 'ratio', 'goal', ''], ...rows.map(cellsOf)]
  const widthOf = (column: number) => Math.max(...lines.map((cells) => cells[column]?.length ?? 0))
  const isText = (column: number) => column === 0 || column === 5
  return lines.map((cells) =>
    cells
      .map((cell, at) => (isText(at) ? cell.padEnd(widthOf(at)) : cell.padStart(widthOf(at))))
      .join('  ')
      .trimEnd(),
  )
}

function cellsOf({ goal, value, beside, isMet }: Row): readonly string[] {
  const bound = goal.isRatio ? `${goal.bound} x` : amount(goal.bound, goal.unit)
  return [
    goal.what,
    value === null ? '' : amount(value, goal.unit),
    beside === null ? '' : `${goal.beside ?? ''} ${amount(beside, goal.unit)}`,
    value === null || beside === null ? '' : (value / beside).toFixed(2),
    `${isRate(goal) ? '>=' : '<='} ${bound}`,
    isMet === null ? 'not measured' : isMet ? 'met' : 'MISSED',
  ]
}

function amount(value: number, unit: Unit): string {
  const digits = value.toLocaleString('en-US', { maximumFractionDigits: value < 100 ? 1 : 0 })
  if (unit === 'entries') return digits
  return unit === '/s' ? `${digits}/s` : `${digits} ${unit}`
}

const isRate = ({ unit }: Goal): boolean => unit === '/s'

const finite = (value: number | undefined): number | null =>
  value !== undefined && Number.isFinite(value) ? value : null
