/**
 * The learned risk of a change: what the changes before it, and how they ended, say about this one. A pure
 * function of the subject, so that anybody with the log can compute it again.
 */
import { invariant } from '../../base/invariant.js'
import { encodeCanonical, sha256Hex, type Json } from '../../signing/index.js'
import { ConfigurationMemory, type ConfigurationChange } from './configuration-memory.js'
import {
  changeFeatures,
  configurationFeatures,
  reasonsOf,
  type ChangeFeature,
  type FeatureName,
  type Features,
  type Reason,
} from './features.js'
import { sigmoid } from './portable-math.js'
import type { Subject } from '../subject.js'
import { Ripening, RiskLearner, type RiskEstimate } from './learner.js'
import { LinearModel, priorFor } from './linear-model.js'

interface ChangeAssessment {
  /** Chance of a bad end in parts per million; see `labels`. */
  readonly chancePpm: number
  /** How many past changes it was learned from. Below 100 only the order of the scores says something. */
  readonly labels: number
  /** Share of the latest past changes that were thought less risky, in parts per million. */
  readonly riskierThanPpm: number
  /** SHA-256 of the model; the same history gives the same. */
  readonly modelDigest: string
  /** What raised or lowered it most. */
  readonly reasons: readonly Reason[]
  readonly features: Features
}

const featureOrder: readonly FeatureName[] = [...changeFeatures, ...configurationFeatures]

/** Older ones say little of today, and every assessment learns from all of them again. */
const historyMax = 1000
/** A change that was active for so long without an incident is taken as good. */
const quietMs = 7 * 24 * 60 * 60 * 1000

export function assessChange(subject: Subject): ChangeAssessment {
  const memory = new ConfigurationMemory()
  const learner = new RiskLearner(priorFor(featureOrder))
  const ends = new Ripening<readonly [change: ConfigurationChange, bad: boolean]>()
  const estimate = (change: ConfigurationChange): readonly [Features, RiskEstimate] => {
    for (const [past, bad] of ends.takeUntil(change.at)) memory.rememberEnd(past, bad)
    const features = memory.featuresOf(change)
    return [features, learner.estimate(valuesOf(features), change.at)]
  }
  const scores: number[] = []
  const history = subject.history.filter(({ isExcerpt }) => isExcerpt !== true).slice(-historyMax)
  for (const { author, activatedAt, edits, outcome } of history) {
    const change = { author, at: activatedAt, edits }
    const [features, estimated] = estimate(change)
    scores.push(estimated.opinion.logOdds)
    memory.remember(change)
    if (outcome === 'open') continue
    // Known by now, whenever it became known; before a bad end had time to show, nobody knew.
    const ripeAt = Math.min(activatedAt + quietMs, subject.now)
    const bad = outcome !== 'quiet'
    learner.expect(estimated, { features: valuesOf(features), bad }, ripeAt)
    ends.add([change, bad], ripeAt)
  }
  const [features, estimated] = estimate({ ...subject, at: subject.now })
  const { logOdds, contributions } = estimated.opinion
  const lower = scores.filter((score) => score < logOdds).length
  return {
    chancePpm: toPpm(estimated.chance),
    labels: learner.labels,
    riskierThanPpm: toPpm(lower / Math.max(1, scores.length)),
    modelDigest: modelDigest(learner.state()),
    reasons: reasonsOf(featureOrder, features, contributions),
    features,
  }
}

function valuesOf(features: Features): number[] {
  return featureOrder.map((name) => features[name])
}

/** The learned risk of code that is to be deployed, by the model that comes with this program. */
export interface DeploymentAssessment {
  /** Chance that the code brings a fault, in parts per million, as in the projects that taught the model. */
  readonly chancePpm: number
  readonly modelDigest: string
  readonly reasons: readonly Reason<ChangeFeature>[]
  readonly features: Features<ChangeFeature>
}

export function assessDeployment(features: Features<ChangeFeature>): DeploymentAssessment {
  const state = priorFor(changeFeatures)
  const opinion = new LinearModel(state).opinion(changeFeatures.map((name) => features[name]))
  return {
    chancePpm: toPpm(sigmoid(opinion.logOdds)),
    modelDigest: modelDigest(state),
    reasons: reasonsOf(changeFeatures, features, opinion.contributions),
    features,
  }
}

/** A model as it is hashed: its numbers become text, which canonical JSON keeps to the last bit. */
function modelJson(part: unknown): Json {
  if (typeof part === 'number') return String(part)
  if (typeof part === 'string' || part === null) return part
  invariant(typeof part === 'object', 'a model is made of numbers, names, lists and objects')
  if (Array.isArray(part)) return part.map(modelJson)
  return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, modelJson(inner)]))
}

/** Identifies a model in a report: the same examples give the same one. */
export function modelDigest(model: object): string {
  return sha256Hex(encodeCanonical(modelJson(model)))
}

/** A share or chance as it is signed: parts per million, an integer. */
function toPpm(share: number): number {
  return Math.round(share * 1_000_000)
}
