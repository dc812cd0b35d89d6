import type { NodePort } from '../../node/ports/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import {
  auditMethods,
  clusterMethods,
  configMethods,
  invitationsMethods,
} from '../../../wire/index.js'

/** Throws if an isolated or removed node must not answer this call. It answers no method that is not named here. */
export function refuseCall(node: NodePort, method?: string, request?: unknown): void {
  const { local, path, prefix, changeId, onlyAddresses } = membersOf(request)
  switch (method) {
    case clusterMethods.status.path:
      return
    case clusterMethods.getHealing.path:
      // An isolated node still tells why it is isolated.
      return node.removal.throwIfAborted()
    case invitationsMethods.getFiles.path:
      return node.refuseClients(onlyAddresses === true ? { path: '/sys/nodes/' } : {})
    case configMethods.get.path:
    case configMethods.list.path:
    case configMethods.history.path:
      return node.refuseClients(local === true ? { path: textOf(path ?? prefix) } : {})
    case auditMethods.getReceipt.path:
      return node.refuseClients(local === true ? { receiptOf: textOf(changeId) } : {})
    default:
      return node.refuseClients()
  }
}
