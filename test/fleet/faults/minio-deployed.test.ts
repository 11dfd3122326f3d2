import { MINIO } from '../../helpers/conda.ts';
import { describeWithConda } from '../../helpers/tools.ts';
import { describeSeeds } from './suite.ts';
import { DEPLOYED } from './targets.ts';

describeWithConda(MINIO)('the real MinIO', () => describeSeeds(DEPLOYED.minio));
