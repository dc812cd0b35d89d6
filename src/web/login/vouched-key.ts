import { createContext } from 'preact'

/** The id of the key that a provider vouches for. Its fingerprint need not be compared. */
export const VouchedKey = createContext<string | undefined>(undefined)
