import { parentPort, workerData } from 'node:worker_threads'
import { atOnce } from '../../../base/steps.js'
import { assess, type KnownSecret } from '../../../domain/risk/index.js'
import { analysesWith } from './analyses.js'
import { performDryRun, type ServiceDryRun } from './services/dry-run.js'
import { SubjectReceiver, type Portion, type SubjectHead } from './subject-data.js'

export interface AnalysisRequest {
  readonly subject: SubjectHead
  readonly secrets: readonly KnownSecret[]
  readonly secretsOfPlan: readonly KnownSecret[]
}

const version = workerData as string
const receiver = new SubjectReceiver()

parentPort?.on('message', (message: Portion | AnalysisRequest | ServiceDryRun) => {
  if ('list' in message) {
    receiver.receive(message)
    return
  }
  try {
    if ('input' in message) {
      parentPort?.postMessage({ result: atOnce(performDryRun(message)) })
      return
    }
    const { subject, secrets, secretsOfPlan } = message
    const own = analysesWith(secrets)
    const ofPlan = analysesWith(secretsOfPlan)
    const report = assess(receiver.subjectOf(subject), own, version, ofPlan)
    parentPort?.postMessage({ result: report })
  } catch (thrown) {
    parentPort?.postMessage({ failure: thrown instanceof Error ? thrown.stack : String(thrown) })
  }
})

// Signals readiness. The caller's timeout starts here.
parentPort?.postMessage({})
