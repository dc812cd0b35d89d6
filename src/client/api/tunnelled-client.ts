/** A gRPC client whose connections pass through a tunnel. */
import { ChannelCredentials, Client, type ClientOptions, type experimental } from '@grpc/grpc-js'
import { askForTunnel } from '../../base/tunnel.js'

/** `security` must check the certificate against `address` itself, because grpc-js knows only `via`. */
export function tunnelledClient(
  via: string,
  address: string,
  security: ChannelCredentials,
  options: ClientOptions,
): Client {
  const ask: Ask = (socket) => askForTunnel(socket, via, { address })
  return new Client(via, new AfterTunnel(security, ask), options)
}

type Ask = (socket: Parameters<typeof askForTunnel>[0]) => Promise<void>

/** The proxy support of grpc-js is not used, because it prints a failure to stderr and gives the caller no reason. */
class AfterTunnel extends ChannelCredentials {
  readonly #security: ChannelCredentials
  readonly #ask: Ask

  constructor(security: ChannelCredentials, ask: Ask) {
    super()
    this.#security = security
    this.#ask = ask
  }

  _isSecure(): boolean {
    return this.#security._isSecure()
  }

  _equals(other: ChannelCredentials): boolean {
    return other === this
  }

  _createSecureConnector(
    ...parameters: Parameters<ChannelCredentials['_createSecureConnector']>
  ): experimental.SecureConnector {
    const connector = this.#security._createSecureConnector(...parameters)
    return {
      connect: async (socket) => {
        await this.#ask(socket)
        return connector.connect(socket)
      },
      waitForReady: () => connector.waitForReady(),
      getCallCredentials: () => connector.getCallCredentials(),
      destroy: () => {
        connector.destroy()
      },
    }
  }
}
