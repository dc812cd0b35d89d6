/**
 * Runs a real node that does nothing with a signed message above the layer in BENCH_LAYER. It replaces methods of the
 * unbundled build, so that the product needs no switch that turns a check off.
 */
import type { CommandResult } from '../../../src/core/state-machine/index.js'
import { StateMachine } from '../../../src/core/state-machine/machine.js'
import type { Layer } from './layers.js'

const layer = process.env['BENCH_LAYER'] as Layer
const check = Reflect.get(StateMachine.prototype, 'check')
const apply = Reflect.get(StateMachine.prototype, 'apply')
const acceptedAt = (index: number): CommandResult => ({ kind: 'accepted', index, repeated: false })

StateMachine.prototype.check = function (command, ...more) {
  const isCut = layer === 'transport' && command.kind === 'submit'
  return isCut ? { kind: 'known', result: acceptedAt(0) } : check.call(this, command, ...more)
}

StateMachine.prototype.apply = function (entry, verify) {
  const { index, term, command } = entry
  if (command.kind !== 'submit') return apply.call(this, entry, verify)
  const found = layer === 'signature' ? this.check(command, verify) : null
  const result: CommandResult =
    found?.kind === 'noise'
      ? { kind: 'refused', refusal: found.refusal, index, repeated: false }
      : acceptedAt(index)
  return { ...this.skip(index, term), result }
}

await import(new URL('../../../src/cli/main.unbundled.js', import.meta.url).href)
