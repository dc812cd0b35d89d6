/** Measures the detector's false alarms on healthy metrics. */
import { usualSettings } from '../../../src/domain/incidents/detection/detector.js'
import { Detector, settingsFor } from '../../../src/domain/incidents/index.js'
import { noise, samplesOf, uniform } from '../../domain/incidents/metrics.js'

/** The number of warm-up samples. A node has watched a metric before it watches a change. */
const warmUpSamples = 1000

/** Each entry makes a fresh metric from a seed. */
const metrics: Readonly<Record<string, (seed: number) => (at: number) => number>> = {
  'steady, normal noise': noise,
  'a day of 288 samples, normal noise': (seed) => {
    const draw = noise(seed)
    return (at) => 50 + 10 * Math.sin((2 * Math.PI * at) / 288) + draw()
  },
  'wandering (each sample keeps 90 % of the one before)': (seed) => {
    const draw = noise(seed)
    let value = 0
    return () => (value = 0.9 * value + draw())
  },
  'latency (log-normal)': (seed) => {
    const draw = noise(seed)
    return () => Math.exp(draw())
  },
  'rare failures (one sample in 50)': (seed) => {
    const draw = uniform(seed)
    return () => (draw() < 0.02 ? Math.ceil(3 * draw()) : 0)
  },
}

export interface FalseAlarms {
  readonly signal: string
  readonly samples: number
  /** Alerts per 10,000 samples, if a single suspicious sample is enough. */
  readonly each: number
  readonly persistent: number
  /** The same with the default settings for samples that are minutes apart. */
  readonly slow: number
}

export function falseAlarms(samples: number): readonly FalseAlarms[] {
  return Object.entries(metrics).map(([signal, valuesOf], seed) => {
    const rate = (settings = usualSettings): number => {
      const detector = new Detector(settings)
      const alerts = samplesOf(warmUpSamples + samples, valuesOf(seed + 1)).filter(
        (sample, at) => detector.next(sample).alert && at >= warmUpSamples,
      )
      return (10_000 * alerts.length) / samples
    }
    const each = rate({ ...usualSettings, persistence: { of: 1, samples: 1 } })
    return { signal, samples, each, persistent: rate(), slow: rate(settingsFor(60_000)) }
  })
}
