/** The thread that analyses changes: asked with a subject, it answers with the report, or why there is none. */
import { parentPort, workerData } from 'node:worker_threads'
import { assess, type KnownSecret } from '../../risk/index.js'
import { analysesBeside } from './analyses.js'
import { SubjectReceiver, type SubjectNews } from './subject-data.js'

export interface Question {
  readonly subject: SubjectNews
  readonly secrets: readonly KnownSecret[]
}

const version = workerData as string
const listener = new SubjectReceiver()

parentPort?.on('message', ({ subject, secrets }: Question) => {
  try {
    const report = assess(listener.hear(subject), analysesBeside(secrets), version)
    parentPort?.postMessage({ report })
  } catch (thrown) {
    parentPort?.postMessage({ failure: thrown instanceof Error ? thrown.stack : String(thrown) })
  }
})

// Ready: the caller's timeout starts here.
parentPort?.postMessage({})
