import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import { CountersignError } from '../../../base/errors.js'
import { parseRequest } from '../../../base/parse-request.js'
import { invitationsMethods as methods } from '../../../wire/index.js'
import type { AccessReads } from '../access/index.js'
import { requestTextMax, type JoinRequests, type Mailbox } from '../invitations/index.js'
import { unary, type ServiceContext } from './handlers.js'

export interface InvitationsPort {
  readonly mailbox: Mailbox
  /** Also has the requests of logins. Default: `mailbox`. */
  readonly requests?: JoinRequests
  /** Returns the CA in PEM and the text of genesis. */
  readonly files: () => { readonly ca: string; readonly genesis: string }
  readonly addresses: () => {
    /** The URL of the web page. */
    readonly page: string
    readonly statusPort: number
    readonly members: readonly { readonly id: string; readonly client: string }[]
  }
}

export function invitationsService(
  context: ServiceContext,
  { mailbox, requests: all = mailbox, files, addresses }: InvitationsPort,
  node: Pick<AccessReads, 'refuseOutsider'>,
): UntypedServiceImplementation {
  return {
    getFiles: unary(context, methods.getFiles, ({ onlyAddresses }) =>
      Promise.resolve({ ...(onlyAddresses ? { ca: '', genesis: '' } : files()), ...addresses() }),
    ),
    handIn: unary(context, methods.handIn, ({ json }) => Promise.resolve(all.handIn(parsed(json)))),
    listRequests: unary(context, methods.listRequests, async (query) => {
      node.refuseOutsider()
      const requests = (await all.list(query)).map(({ signed, inviter, isContested }) => ({
        json: JSON.stringify(signed),
        inviter,
        isContested,
      }))
      return { requests }
    }),
    record: unary(context, methods.record, async ({ json }) => {
      await mailbox.record(parsed(json))
      return {}
    }),
    listRecords: unary(context, methods.listRecords, (query) => {
      node.refuseOutsider()
      return Promise.resolve({ records: mailbox.records(query).map((one) => JSON.stringify(one)) })
    }),
    leaveCertificate: unary(context, methods.leaveCertificate, ({ certificate }) => {
      mailbox.leaveCertificate(certificate)
      return Promise.resolve({})
    }),
  }
}

function parsed(json: string): unknown {
  if (json.length > requestTextMax) {
    const message = `The request has ${json.length} characters, and the limit is ${requestTextMax}.`
    throw new CountersignError('TOO_LARGE', message)
  }
  const request = parseRequest(json)
  if (request !== undefined) return request
  throw new CountersignError('BODY_INVALID', 'The request is not JSON.')
}
