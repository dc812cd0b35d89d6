import { countersign } from '../protobuf.js'
import {
  answer,
  flag,
  list,
  message,
  optional,
  request,
  text,
  texts,
  uint64,
  unary,
} from './message.js'

const v1 = countersign.v1

const joinRequest = message(() => v1.JoinRequest, { json: text, inviter: text, isContested: flag })

const memberAddress = message(() => v1.MemberAddress, { id: text, client: text })

export const invitationsMethods = {
  getFiles: unary(
    'Invitations/GetFiles',
    request(() => v1.GetFilesRequest, { onlyAddresses: flag }),
    answer(() => v1.GetFilesResponse, {
      ca: text,
      genesis: text,
      page: text,
      members: list(memberAddress),
      statusPort: uint64,
    }),
  ),
  handIn: unary(
    'Invitations/HandIn',
    request(() => v1.HandInRequest, { json: text }),
    answer(() => v1.HandInResponse, { rivals: texts, certificate: optional(text) }),
  ),
  listRequests: unary(
    'Invitations/ListRequests',
    request(() => v1.ListRequestsRequest, { id: optional(text), person: optional(text) }),
    answer(() => v1.ListRequestsResponse, { requests: list(joinRequest) }),
  ),
  record: unary(
    'Invitations/Record',
    request(() => v1.RecordRequest, { json: text }),
    answer(() => v1.RecordResponse, {}),
  ),
  listRecords: unary(
    'Invitations/ListRecords',
    request(() => v1.ListRecordsRequest, { id: optional(text), keyId: optional(text) }),
    answer(() => v1.ListRecordsResponse, { records: texts }),
  ),
  leaveCertificate: unary(
    'Invitations/LeaveCertificate',
    request(() => v1.LeaveCertificateRequest, { certificate: text }),
    answer(() => v1.LeaveCertificateResponse, {}),
  ),
}
