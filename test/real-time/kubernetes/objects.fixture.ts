/** The fields of Kubernetes objects that the tests read. */
export type Texts = Readonly<Record<string, string>>;

interface Named {
  readonly metadata: {
    readonly name: string;
    readonly uid: string;
    readonly labels?: Texts;
    readonly annotations?: Texts;
    readonly deletionTimestamp?: string;
  };
}

export interface Probe {
  readonly httpGet: { readonly path: string; readonly port: string };
}

export interface Container {
  readonly image: string;
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly {
    name: string;
    value?: string;
    valueFrom?: { fieldRef?: { fieldPath: string } };
  }[];
  readonly envFrom?: readonly { configMapRef: { name: string } }[];
  readonly ports?: readonly { name: string; containerPort: number }[];
  readonly volumeMounts: readonly { name: string; mountPath: string; readOnly?: boolean }[];
  readonly securityContext: { readOnlyRootFilesystem: boolean; capabilities: { drop: string[] } };
  readonly startupProbe?: Probe;
  readonly livenessProbe?: Probe;
  readonly readinessProbe?: Probe;
}

export interface Volume {
  readonly name: string;
  readonly configMap?: { name: string; defaultMode: number };
  readonly secret?: {
    secretName: string;
    defaultMode: number;
    items: { key: string; path: string }[];
  };
  readonly persistentVolumeClaim?: { claimName: string };
}

export interface Pod extends Named {
  readonly status: { readonly podIP?: string };
  readonly spec: {
    readonly containers: readonly [Container];
    readonly volumes: readonly Volume[];
    readonly restartPolicy: string;
    readonly securityContext: { fsGroup: number; runAsUser?: number };
  };
}

/** The objects by the names of their resources. */
export interface Resources {
  readonly pods: Pod;
  readonly persistentvolumeclaims: Named;
  readonly configmaps: Named & { data: Texts };
  readonly secrets: Named & { data: Texts };
  readonly services: Named & { spec: { clusterIP: string; type: string } };
  readonly endpointslices: Named & {
    endpoints: { addresses: string[]; hostname?: string; conditions: { ready: boolean } }[] | null;
  };
}
