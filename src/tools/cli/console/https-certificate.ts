import { createPrivateKey, X509Certificate } from "node:crypto";
import type { ListenOptions } from "../../host/console/console-options.ts";
import type { ServerCertificate } from "../../../common/platform/http-server.ts";
import { readText } from "../files/read-file.ts";
import { usageProblem } from "../terminal/problem.ts";
import { unlessThrown } from "../../../common/core/errors.ts";

interface CertificateFlags {
  readonly "https-cert"?: string | undefined;
  readonly "https-key"?: string | undefined;
}

/** Checks the files of `--https-cert` and `--https-key`, and returns their reader for renewals. */
export function httpsCertificate(flags: CertificateFlags): ListenOptions["tls"] {
  const certFile = flags["https-cert"];
  if (certFile === undefined) {
    if (flags["https-key"] !== undefined) throw usageProblem("--https-key needs --https-cert");
    return undefined;
  }
  const keyFile = flags["https-key"] ?? certFile;
  const read = (): ServerCertificate => {
    const [cert, key] = [readText(certFile), readText(keyFile)];
    const certificate = unlessThrown(() => new X509Certificate(cert));
    if (certificate === undefined) throw usageProblem(`${certFile} has no certificate in PEM`);
    const privateKey = unlessThrown(() => createPrivateKey({ key, passphrase: "" }));
    if (privateKey === undefined) {
      throw usageProblem(
        `${keyFile} has no unencrypted private key in PEM`,
        "name the file of such a key with --https-key",
      );
    }
    if (!certificate.checkPrivateKey(privateKey)) {
      throw usageProblem(
        `the key in ${keyFile} does not match the first certificate in ${certFile}`,
      );
    }
    return { cert, key };
  };
  read();
  return () => Promise.resolve().then(read);
}
