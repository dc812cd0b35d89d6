/** What a condition can have a range of: numbers, versions and dates. */
/* eslint-disable no-restricted-globals -- `Date` reads no clock here, and every time has its zone. */
import type SemVer from 'semver/classes/semver.js'
import coerce from 'semver/functions/coerce.js'

export interface Scale<Point = unknown> {
  /** Completes "must be ...". */
  readonly boundText: string
  /** Reads an attribute. Returns undefined for one of another kind. */
  readonly read: (value: unknown) => Point | undefined
  /** A bound must leave no doubt, so it has fewer spellings than an attribute. */
  isBound(value: unknown): boolean
  compare(a: Point, b: Point): number
  /** Returns attributes just below and just above the point. */
  around(point: Point): readonly unknown[]
}

const compareNumbers = (a: number | bigint, b: number | bigint): number =>
  a < b ? -1 : a > b ? 1 : 0

const number: Scale<number | bigint> = {
  boundText: 'a number',
  read(value) {
    if (typeof value === 'bigint') return value
    if (typeof value === 'number') return Number.isNaN(value) ? undefined : value
    if (typeof value !== 'string' || !/^-?\d{1,40}(?:\.\d{1,40})?$/.test(value)) return undefined
    // An id of 64 bits has more digits than a number holds.
    return value.includes('.') || value.length < 16 ? Number(value) : BigInt(value)
  },
  isBound: (value) => number.read(value) !== undefined,
  compare: compareNumbers,
  around(point) {
    if (typeof point === 'bigint') return [point - 1n, point + 1n]
    const step = Math.max(Math.abs(point) * Number.EPSILON, Number.MIN_VALUE)
    return [point - step, point + step]
  },
}

const version: Scale<SemVer> = {
  boundText: 'a version in a text, such as "2.1.0"',
  read(value) {
    const text = typeof value === 'number' ? String(value) : value
    // Left alone, `coerce` finds a version in any text, and drops a fourth number.
    if (typeof text !== 'string' || !/^v?\d+(?:\.\d+){0,2}(?:[-+][\w.+-]{1,100})?$/.test(text))
      return undefined
    return coerce(text, { includePrerelease: true, loose: true }) ?? undefined
  },
  // As a number, 2.10 would be 2.1.
  isBound: (value) => typeof value === 'string' && version.read(value) !== undefined,
  compare: (a, b) => a.compare(b),
  around: ({ major, minor, patch, prerelease, version: text }) => [
    '0.0.0-0',
    prerelease.length > 0 ? `${text}.0` : `${major}.${minor}.${patch + 1}-0`,
  ],
}

const isoTime = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?)(Z|[+-]\d\d:?\d\d)?)?$/

const date: Scale<number> = {
  boundText: 'a date such as "2026-03-01", or a time with its zone such as "2026-03-01T09:00Z"',
  read(value) {
    if (value instanceof Date) return number.read(value.getTime()) as number | undefined
    const [, day, time = '00:00', zone = 'Z'] =
      (typeof value === 'string' ? isoTime.exec(value) : null) ?? []
    const ms = day === undefined ? NaN : Date.parse(`${day}T${time}${zone}`)
    return Number.isNaN(ms) ? undefined : ms
  },
  isBound(value) {
    const [, day, time, zone] = (typeof value === 'string' ? isoTime.exec(value) : null) ?? []
    const midnight = date.read(day)
    if (midnight === undefined || date.read(value) === undefined) return false
    // `Date` takes 30 February for a day in March.
    const exists = new Date(midnight).toISOString().slice(0, 10) === day
    return exists && (time === undefined || zone !== undefined)
  },
  compare: compareNumbers,
  around: (ms) => [new Date(ms - 1), new Date(ms + 1)],
}

export type ScaleName = 'number' | 'version' | 'date'

export const scales: Readonly<Record<ScaleName, Scale>> = { number, version, date }
