import type { Service } from '../../../../src/core/approval/index.js'
import { modelLoad } from '../../../../src/domain/risk/impact/load-model.js'
import { simulateCalls, type Run } from './call-simulator.js'
import { viewOf } from '../view.js'

export interface Comparison {
  readonly service: string
  /** The utilisation measured in the simulation. */
  readonly utilisation: number
  /** The model's error, relative to the measured value. */
  readonly utilisationError: number
  readonly responseError: number
}

/** Compares the model with a simulation of the same services, one row per service. */
export function compareQueues(services: readonly Service[], run: Run): readonly Comparison[] {
  const measured = simulateCalls(services, run)
  const byName = new Map(services.map((service) => [service.name, service]))
  return [...modelLoad(byName, viewOf({}))].map(([service, model]) => {
    const { utilisation, responseMs } = measured.get(service)!
    return {
      service,
      utilisation,
      utilisationError: model.utilisation! / utilisation - 1,
      responseError: (model.responseMs ?? Infinity) / responseMs - 1,
    }
  })
}
