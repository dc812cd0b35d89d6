/** A dispatcher on a state machine with the services `site-shop` and `site-cart`, without a node. */
import { CountersignError } from '../../../../src/base/errors.js'
import type { DispatcherOptions } from '../../../../src/server/api/trials/dispatcher.js'
import { TrialDispatcher } from '../../../../src/server/api/trials/index.js'
import { routineHarness } from '../../../support/state-machine/routine-scene.js'
import { TrialScene } from '../../../support/state-machine/trial-stories.js'

export const newScene = (): TrialScene => new TrialScene(routineHarness(), 'site').withServices()

export function dispatcherOn(
  { harness }: TrialScene,
  clock: DispatcherOptions['clock'],
  leads = (): boolean => true,
): TrialDispatcher {
  const { reads } = harness.machine
  const node: DispatcherOptions['node'] = {
    read: (_consistency, query) =>
      leads()
        ? Promise.resolve({ value: query(reads), revision: harness.index })
        : Promise.reject(new CountersignError('NOT_LEADER', 'Another node leads.')),
  }
  return new TrialDispatcher({ node, reads, clock, leads })
}
