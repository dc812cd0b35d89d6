/** The thread that analyses changes: asked with a subject, it answers with the report, or why there is none. */
import { parentPort, workerData } from 'node:worker_threads'
import { assess, type KnownSecret } from '../../risk/index.js'
import { analysesBeside } from './analyses.js'
import { SubjectReceiver, type SubjectNews } from './subject-data.js'

export interface Question {
  readonly subject: SubjectNews
  readonly secrets: readonly KnownSecret[]
  readonly secretsOfPlan: readonly KnownSecret[]
}

const version = workerData as string
const listener = new SubjectReceiver()

parentPort?.on('message', ({ subject, secrets, secretsOfPlan }: Question) => {
  try {
    const [own, ofPlan] = [analysesBeside(secrets), analysesBeside(secretsOfPlan)]
    const report = assess(listener.hear(subject), own, version, ofPlan)
    parentPort?.postMessage({ report })
  } catch (thrown) {
    parentPort?.postMessage({ failure: thrown instanceof Error ? thrown.stack : String(thrown) })
  }
})

// Ready: the caller's timeout starts here.
parentPort?.postMessage({})
