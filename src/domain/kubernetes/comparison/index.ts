/**
 * Compares an object in a Kubernetes cluster with the same object in a release, allowing for what the cluster adds. It has
 * its own index, because only the webhook and the agent should load its tables.
 */
export {
  childDifference,
  dataDifference,
  runsImagesOf,
  workloadDifference,
  type Workload,
} from './compare-objects.js'
export { firstOf, itemName, own } from './first-difference.js'
export { isNamedIn, type Injected } from './injected.js'
