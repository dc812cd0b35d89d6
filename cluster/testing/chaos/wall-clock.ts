/**
 * Preloaded into a node (`node --import`). Shifts the process's wall clock by the offset in a file, which it keeps
 * polling. The monotonic clock is unaffected, as when an operator or NTP sets the time. So is code that does not get
 * the time from JavaScript, such as certificate validation.
 */
import { readFileSync } from 'node:fs'

/** This variable names a folder with one file for each node, which holds the offset in milliseconds. */
const folderVariable = 'CHAOS_CLOCKS'
const pollMs = 50

const folder = process.env[folderVariable]
const nodeId = /([^/]+)\/node\.json$/.exec(process.argv.at(-1) ?? '')?.[1]
let shiftMs = 0

if (folder !== undefined && nodeId !== undefined) {
  const look = () => {
    try {
      shiftMs = Number(readFileSync(`${folder}/${nodeId}`, 'utf8')) || 0
    } catch {
      // No offset has been set for this node yet.
      shiftMs = 0
    }
  }
  look()
  setInterval(look, pollMs).unref()
  const RealDate = Date
  const shifted = class extends RealDate {
    constructor(...parameters: unknown[]) {
      if (parameters.length === 0) super(RealDate.now() + shiftMs)
      else super(...(parameters as [number]))
    }
    static override now(): number {
      return RealDate.now() + shiftMs
    }
  }
  globalThis.Date = shifted as DateConstructor
}
