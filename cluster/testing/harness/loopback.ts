/** Hands out unused loopback addresses, for tests that need several hosts. Everything else uses ports.ts. */

let taken = 0

/**
 * Returns addresses from 127.128.0.0/9, derived from the process id and a counter. Linux answers on all of 127.0.0.0/8.
 * Other systems need each address configured first.
 */
export function loopbackHosts(count: number): string[] {
  return Array.from({ length: count }, () => {
    const n = process.pid * 61 + taken
    taken += 1
    // The second octet is 128 to 254, the third 0 to 255, and the last 1 to 254.
    return `127.${128 + (Math.floor(n / (254 * 256)) % 127)}.${Math.floor(n / 254) % 256}.${1 + (n % 254)}`
  })
}
