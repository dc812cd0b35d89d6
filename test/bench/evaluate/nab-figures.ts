/** Computes the figures that the `nab` tables show for a set of alerts. */
import { falseAlerts, nabScore, profiles, warmUpRows, type Detections } from './nab-score.js'

export interface Figures {
  readonly scores: readonly (number | null)[]
  readonly found: string
  readonly falsePer10k: number
  readonly rowsToDetection: number | null
}

/** `byProfile` has the alerts for each profile, or a single element if all profiles use the same threshold. */
export function figuresOf(byProfile: readonly (readonly Detections[])[]): Figures {
  const [standard = []] = byProfile
  const windows = standard.reduce((sum, each) => sum + each.windows.length, 0)
  const delays = standard
    .flatMap(({ windows, alerts }) =>
      windows.flatMap(({ first, last }) => {
        const alert = alerts.find((row) => row >= first && row <= last)
        return alert === undefined ? [] : [alert - first]
      }),
    )
    .sort((a, b) => a - b)
  const falses = standard.reduce((sum, each) => sum + falseAlerts(each).length, 0)
  const rows = standard.reduce((sum, each) => sum + each.rows - warmUpRows(each.rows), 0)
  return {
    scores: profiles.map((profile, at) =>
      windows === 0 ? null : nabScore(byProfile[at] ?? standard, profile),
    ),
    found: `${delays.length} of ${windows}`,
    falsePer10k: (10_000 * falses) / rows,
    rowsToDetection: delays[Math.floor(delays.length / 2)] ?? null,
  }
}

export function tableOf(name: string, results: Readonly<Record<string, Figures>>) {
  return {
    columns: [
      name,
      ...profiles.map((profile) => profile.name),
      'found',
      'false per 10,000 rows',
      'rows after begin of window',
    ],
    rows: Object.entries(results).map(
      ([name, { scores, found, falsePer10k, rowsToDetection }]) =>
        [name, ...scores, found, falsePer10k, rowsToDetection] as const,
    ),
    digits: 1,
  }
}
