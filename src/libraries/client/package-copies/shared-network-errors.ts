// The part of `shared-classes.ts` that the drop-in needs too, because it can run on the network of another copy's test kit.
import { MoldauError } from "../../../common/core/errors.ts";
import { shareClasses } from "../../../common/core/package-copies.ts";
import { NetworkError, TlsError } from "../../../common/platform/network.ts";

shareClasses({ MoldauError, NetworkError, TlsError });
