/**
 * Runs one piece of work in several of the user's clusters. They run at once, so that one that is down delays no other.
 * What each prints is held back for a moment, and stands under its name.
 */
import { CountersignError } from '../base/errors.js'
import { fileFailure } from '../base/failures.js'
import { internalError } from '../base/crash.js'
import { withMembers, type CliEnvironment, type TextSink } from './environment.js'
import type { KnownCluster } from './known-clusters.js'
import { failureJson, type Output } from './output.js'
import { withoutViaVariable } from './route.js'
import type { Session } from './session.js'
import type { SharedOptions } from './shared-options.js'
import { escapeLine } from './terminal-text.js'

export type ClusterOutcome<Result> = { readonly cluster: string } & (
  | { readonly ok: true; readonly result: Result }
  | { readonly ok: false; readonly error: CountersignError }
)

/** A cluster's lines wait at most this long for those that follow them, and for the clusters before it. */
const heldMsMax = 1000

/** It does not reject. `optionsFor` replaces some of the command's options in one cluster. */
export async function inEachCluster<Result>(
  session: Session,
  clusters: readonly KnownCluster[],
  work: (session: Session) => Promise<Result>,
  optionsFor: (cluster: KnownCluster) => SharedOptions = () => session.options,
): Promise<readonly ClusterOutcome<Result>[]> {
  const terminal = new SharedTerminal(session)
  const timer = setInterval(() => void terminal.flushAll(), heldMsMax)
  const runs = clusters.map(async (known): Promise<ClusterOutcome<Result>> => {
    const { name: cluster } = known
    const { dir: _dir, ...options } = optionsFor(known)
    const own = session.openOther(terminal.environmentFor(cluster), { ...options, cluster })
    try {
      const result = await work(own)
      await own.finish()
      return { cluster, ok: true, result }
    } catch (thrown) {
      return { cluster, ok: false, error: failureOf(thrown) }
    } finally {
      own.close()
    }
  })
  const outcomes = await Promise.all(runs)
  clearInterval(timer)
  await terminal.flushAll()
  return outcomes
}

/** Runs a command in each cluster, and prints each result or failure. Then it throws if any has failed. */
export async function reportEachCluster(
  session: Session,
  clusters: readonly KnownCluster[],
  command: (session: Session) => Promise<void>,
): Promise<void> {
  const outcomes = await inEachCluster(session, clusters, async (own) => {
    const { output } = own
    // With --json there is only one line for all clusters.
    let json: object = {}
    const result: Output['result'] = (value, lines) => {
      if (output.json) json = value
      else output.result(value, lines)
    }
    try {
      await command({ ...own, output: { ...output, result } })
    } catch (thrown) {
      const error = await own.route.explain(failureOf(thrown))
      if (!output.json) output.failure(error)
      throw error
    }
    return json
  })
  const all = outcomes.map((one) => (one.ok ? one : { ...one, error: failureJson(one.error) }))
  const failed = outcomes.filter((one) => !one.ok)
  const [first] = failed
  if (first === undefined) {
    session.output.result({ clusters: all }, () => [])
    return
  }
  const succeeded = outcomes.filter(({ ok }) => ok)
  const namesOf = (some: typeof outcomes): string => some.map(({ cluster }) => cluster).join(', ')
  const others = succeeded.length === 0 ? '' : ` It succeeded in ${namesOf(succeeded)}.`
  // A mere cancellation is printed without its advice.
  const { code } = (failed.find(({ error }) => error.code !== 'CANCELLED') ?? first).error
  throw new CountersignError(code, `The command failed in ${namesOf(failed)}.${others}`, {
    details: { clusters: all, next: `To try one again, use --cluster ${first.cluster}.` },
  })
}

const failureOf = (thrown: unknown): CountersignError =>
  thrown instanceof CountersignError ? thrown : (fileFailure(thrown) ?? internalError(thrown))

type Held = [sink: TextSink, text: string][]

/** Lets one cluster at a time print or ask. */
class SharedTerminal {
  readonly #environment: CliEnvironment
  readonly #output: Output
  readonly #held = new Map<string, Held>()
  /** The cluster whose name each stream has shown last. */
  readonly #headings = new Map<TextSink, string>()
  #turn: Promise<unknown> = Promise.resolve()

  constructor({ environment, output }: Session) {
    this.#environment = environment
    this.#output = output
  }

  environmentFor(cluster: string): CliEnvironment {
    const environment = this.#environment
    const held: Held = []
    this.#held.set(cluster, held)
    const holding = (sink: TextSink): TextSink => ({
      isTerminal: sink.isTerminal,
      columns: sink.columns,
      // Only progress comes without the end of a line, and several clusters cannot share its one line.
      write: (text) => {
        if (text.endsWith('\n')) held.push([sink, text])
      },
    })
    const asking = <Answer>(ask: () => Promise<Answer>): Promise<Answer> =>
      this.#inTurn(() => {
        this.#flush(cluster)
        return ask()
      })
    const name = escapeLine(cluster)
    return withMembers(withoutViaVariable(environment), {
      stdout: holding(environment.stdout),
      stderr: holding(environment.stderr),
      ask: (question, how) => asking(() => environment.ask(`${name}: ${question}`, how)),
      askSecret: (question, lengthMax) =>
        asking(() => environment.askSecret(`${name}: ${question}`, lengthMax)),
    })
  }

  flushAll(): Promise<void> {
    return this.#inTurn(() => {
      for (const cluster of this.#held.keys()) this.#flush(cluster)
    })
  }

  #inTurn<Result>(act: () => Result | Promise<Result>): Promise<Result> {
    const done = this.#turn.then(act)
    this.#turn = done.catch(() => undefined)
    return done
  }

  #flush(cluster: string): void {
    const { stdout, stderr } = this.#environment
    for (const [sink, text] of this.#held.get(cluster)?.splice(0) ?? []) {
      const place = stdout.isTerminal && stderr.isTerminal ? stdout : sink
      const { bold } = sink === stdout ? this.#output.style : this.#output.remarkStyle
      const gap = this.#headings.has(place) ? '\n' : ''
      if (this.#headings.get(place) !== cluster)
        sink.write(`${gap}${bold(`Cluster ${escapeLine(cluster)}`)}\n`)
      this.#headings.set(place, cluster)
      sink.write(text)
    }
  }
}
