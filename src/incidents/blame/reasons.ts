/** The texts that explain votes and vetoes to the person on call. */
import type { Origin } from './localise.js'

export const notBegun = 'it went live after the alert'

export const tooLate = (by: number): string =>
  `the symptom began ${duration(by)} before this change`

export const sameWithout = (lacking: number): string =>
  `units without it have the same symptom (${percent(lacking)} of them)`

export const underWay = (since: number): string =>
  `its rollout started ${duration(since)} before the alert`

export const wentLive = (ago: number): string => `it went live ${duration(ago)} before the alert`

export function callsAway(alerted: string, hops: number): string {
  if (hops === 0) return `it touches ${alerted}, which raised the alert`
  return hops === 1
    ? `${alerted} calls a service that it touches`
    : `${alerted} depends on a service that it touches, ${hops} calls away`
}

export const beginsIn = (origins: readonly Origin[], share: number): string =>
  `${percent(share)} of the symptom begins in ${origins.map(({ service }) => service).join(' and ')}`

export function unhealthyUnits(having: number, lacking: number, silent: number): string {
  const unheard = silent === 0 ? '' : ` (${silent} stopped reporting)`
  return `${percent(having)} of the units with it are unhealthy${unheard}, and ${percent(lacking)} of the others`
}

const percent = (share: number): string => `${Math.round(share * 100)} %`

function duration(ms: number): string {
  const seconds = Math.round(ms / 1000)
  if (seconds < 120) return `${seconds} s`
  const minutes = Math.round(seconds / 60)
  return minutes < 120 ? `${minutes} minutes` : `${Math.round(minutes / 60)} hours`
}
