/**
 * Preloaded into a sandbox node (`node --import`). Edits the program in memory, as the node's operator could. If a
 * pattern does not match, the node stays honest and the attack fails.
 */
import Module from 'node:module'
import { edits, flawsVariable, type Flaw } from './flaws.js'

interface Compiling {
  _compile: (this: unknown, source: string, ...rest: unknown[]) => unknown
}

const flaws = JSON.parse(process.env[flawsVariable] ?? '[]') as readonly Flaw[]
const modules = Module.prototype as unknown as Compiling
const { _compile: compile } = modules

modules._compile = function (source, ...rest) {
  const edited = flaws.reduce((text, flaw) => text.replace(edits[flaw][0], edits[flaw][1]), source)
  return compile.call(this, edited, ...rest)
}
