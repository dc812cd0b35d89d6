/**
 * Estimates the risk of a change from the outcomes of earlier changes. It is a pure function of the subject, so the
 * result can be reproduced from the log.
 */
import { invariant } from '../../../base/invariant.js'
import { encodeCanonical, sha256Hex, type Json } from '../../../core/signing/index.js'
import { ConfigurationMemory, type ConfigurationChange } from './configuration-memory.js'
import {
  changeFeatures,
  configurationFeatures,
  reasonsOf,
  type ChangeFeature,
  type FeatureName,
  type Features,
  type FeatureReason,
} from './features.js'
import { sigmoid } from './portable-math.js'
import type { Subject } from '../subject.js'
import { PendingLabels, RiskLearner, type RiskEstimate } from './learner.js'
import { LinearModel, priorFor } from './linear-model.js'

interface ChangeAssessment {
  /** The probability of a bad outcome, in parts per million. See `labels` for its reliability. */
  readonly chancePpm: number
  /** The number of past outcomes that the model learned from. Below 100, only the order of scores is meaningful. */
  readonly labels: number
  /** The share of recent changes that were rated less risky, in parts per million. */
  readonly riskierThanPpm: number
  /** The SHA-256 of the model. The same history gives the same digest. */
  readonly modelDigest: string
  /** The features with the largest effect on the estimate. */
  readonly reasons: readonly FeatureReason[]
  readonly features: Features
}

const featureOrder: readonly FeatureName[] = [...changeFeatures, ...configurationFeatures]

/** Older changes are less relevant, and every assessment retrains on the whole history. */
const historyMax = 1000
/** A change that was active for this long without an incident is labelled good. */
const quietMs = 7 * 24 * 60 * 60 * 1000

export function assessChange(subject: Subject): ChangeAssessment {
  const memory = new ConfigurationMemory()
  const learner = new RiskLearner(priorFor(featureOrder))
  const ends = new PendingLabels<readonly [change: ConfigurationChange, bad: boolean]>()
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
    // A label becomes available after the quiet period, or now at the latest.
    const knownAt = Math.min(activatedAt + quietMs, subject.now)
    const bad = outcome !== 'quiet'
    learner.expect(estimated, { features: valuesOf(features), bad }, knownAt)
    ends.add([change, bad], knownAt)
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

/** The estimated risk of deploying a code change, by the model that ships with this program. */
export interface DeploymentAssessment {
  /** The probability that the code introduces a fault, in parts per million, calibrated on the training projects. */
  readonly chancePpm: number
  readonly modelDigest: string
  readonly reasons: readonly FeatureReason<ChangeFeature>[]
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

/** Converts a model for hashing. Numbers become strings, which canonical JSON preserves exactly. */
function modelJson(part: unknown): Json {
  if (typeof part === 'number') return String(part)
  if (typeof part === 'string' || part === null) return part
  invariant(typeof part === 'object', 'a model is made of numbers, names, lists and objects')
  if (Array.isArray(part)) return part.map(modelJson)
  return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, modelJson(inner)]))
}

/** Identifies a model in a report. The same training examples give the same digest. */
export function modelDigest(model: object): string {
  return sha256Hex(encodeCanonical(modelJson(model)))
}

/** Signed data has only integers. */
function toPpm(share: number): number {
  return Math.round(share * 1_000_000)
}
